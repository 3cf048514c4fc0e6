title: t
description: t
cluster: {A: {}}
faults:
  - {partition: any}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}

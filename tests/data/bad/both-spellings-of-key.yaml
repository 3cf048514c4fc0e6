title: t
cluster: {A: {}, B: {}}
description: new
teaches: legacy
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}

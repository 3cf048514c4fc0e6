title: t
cluster: {A: {}, B: {}}
faults: [{cut: any, partition: any}]
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}

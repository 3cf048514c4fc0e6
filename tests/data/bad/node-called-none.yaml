title: t
cluster: {none: {}}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}

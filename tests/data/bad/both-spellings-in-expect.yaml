title: t
cluster: {A: {}, B: {}}
check: {always: [slot-has-owner]}
expect:
  owned: holds
  slot-has-owner: violated

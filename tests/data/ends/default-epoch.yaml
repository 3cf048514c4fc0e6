title: t
dialect: redis-8
cluster: {A: {slots: [7, 8], epoch: 2}, B: {slots: [9]}}
check: {always: [unique-epochs]}

title: The keys that the reduction of slots writes into a trace
cluster:
  A: {slots: [0, 9, 99], omitted-slots: [1-8, 10-98]}
  B: {slots: [100]}
operators:
  move: {migrate: 0, to: B}
  rest: {tool: reshard 7.0, from: A, to: B, slots: 9, wait-for: move}
faults:
  - crash: B
    before-step: 1
    other-windows: [{after-step: 2, before-step: 3}, {between-steps: [4, 5]}]

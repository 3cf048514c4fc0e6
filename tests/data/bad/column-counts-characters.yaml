{title: "Übel €", description: x, wat: 1}

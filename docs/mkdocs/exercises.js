// Gives feedback on the quizzes and exercises that exercises.py generates.

function showFeedback(exercise, isCorrect, text) {
  const feedback = exercise.querySelector(".feedback");
  feedback.classList.toggle("correct", isCorrect);
  feedback.textContent = text;
}

for (const button of document.querySelectorAll(".quiz button")) {
  const quiz = button.closest(".quiz");
  const isCorrect = button.value === quiz.dataset.answer;
  const text = `${isCorrect ? "Correct" : "Incorrect"}: ${quiz.dataset.reason}.`;
  button.addEventListener("click", () => showFeedback(quiz, isCorrect, text));
}

// An embedded cluster posts its property values after each event; see
// tools/cli/web/assets/embedding.js.
addEventListener("message", ({ data, source }) => {
  if (data?.slotlab !== "state") return;
  for (const exercise of document.querySelectorAll(".cluster[data-goal]")) {
    if (exercise.querySelector("iframe").contentWindow !== source) continue;
    if (String(data.holds[exercise.dataset.goal]) !== exercise.dataset.value) continue;
    showFeedback(exercise, true, `Solved in ${data.events} event${data.events === 1 ? "" : "s"}.`);
  }
});

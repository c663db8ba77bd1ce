// The content of OUT/questions.json: prompts from the test set, with their tokens at training time. Export checks use
// them, so they also detect a chat template or tokenizer that was changed later.

import { z } from 'zod';

export const storedQuestionsVersion = 1;
/** Maximum number of stored prompts. */
export const questionsMax = 20;

const questionSchema = z.object({
  /** The conversation before the answer; absent if the model continues a text. */
  turns: z.array(z.object({ role: z.string(), content: z.string() })).optional(),
  /** The text prefix, or the turns rendered by the chat template. */
  text: z.string(),
  tokens: z.array(z.int().nonnegative()).min(1),
});

export type HeldOutQuestion = z.infer<typeof questionSchema>;

export const storedQuestionsSchema = z.object({ questions: z.array(questionSchema) });

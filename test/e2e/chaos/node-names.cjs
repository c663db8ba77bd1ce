// Preloaded into a run's processes to spread its trainers over two nodes, by their numbers.

const number = /\d+$/.exec(process.env.THAW_TRAINER_NAME ?? '');
if (number) process.env.THAW_NODE_NAME = `node-${number[0] % 2}`;

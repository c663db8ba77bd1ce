import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { it } from 'node:test';
import { Command } from 'commander';
import { capturedWorld } from '../testing/captured-world.ts';
import { completionCommand } from './completion.ts';

async function scriptFor(shell: string): Promise<string> {
  const world = capturedWorld({ cwd: '/', cacheDirectory: '/' });
  const program = new Command('thaw').option('-V, --version');
  program.addCommand(new Command('run').option('--out <folder>').option('--overwrite'));
  program.addCommand(new Command('runs').addCommand(new Command('compare').option('-o, --output <file>')));
  program.addCommand(new Command('workspace'), { hidden: true });
  program.addCommand(completionCommand(world, program));
  await program.parseAsync(['completion', shell], { from: 'user' });
  return world.stdoutText();
}

it('bash completion suggests the commands and options that match the typed prefix', async () => {
  const script = await scriptFor('bash');
  for (const [line, words] of [
    ['thaw ', 'run runs completion'],
    ['thaw --', '--version --help'],
    ['thaw ru', 'run runs'],
    ['./thaw run --o', '--out --overwrite'],
    ['thaw run job.yaml --ov', '--overwrite'],
    ['thaw runs ', 'compare'],
    ['thaw runs compare out/a --', '--output --help'],
    ['thaw run ', ''],
    ['thaw run job', ''],
  ] as const) {
    const isRequested = `${script}\nCOMP_LINE='${line}' COMP_POINT=${line.length} _thaw; echo "\${COMPREPLY[@]}"`;
    assert.equal(execFileSync('bash', ['-c', isRequested], { encoding: 'utf8' }).trim(), words, line);
  }
});

it("fish completion lists each command's subcommands and options, without hidden commands", async () => {
  const script = await scriptFor('fish');
  assert.match(script, /^complete -c thaw -n '__fish_use_subcommand' -a runs$/m);
  assert.match(
    script,
    /^complete -c thaw -n '__fish_seen_subcommand_from runs; and __fish_seen_subcommand_from compare' -l output$/m,
  );
  assert.doesNotMatch(script, /workspace/);
});

it('zsh completion reuses the bash completion script through bashcompinit', async () => {
  const [bash, zsh] = [await scriptFor('bash'), await scriptFor('zsh')];
  assert.ok(zsh.endsWith(`&& bashcompinit\n${bash}`), zsh);
});

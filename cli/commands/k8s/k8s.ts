// The `thaw k8s` commands, which install Thaw on a cluster. Each subcommand has its own file.

import { fileSources } from '@thaw/cluster/job-sources.ts';
import { addFieldOptions, type FieldOptions } from '@thaw/terminal/command/options.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command } from 'commander';
import { stringify } from 'yaml';
import { parseFile } from '../prepare-file.ts';
import { imagesCommand } from './images.ts';
import { installCommand } from './install.ts';
import { uninstallCommand } from './uninstall.ts';

export function k8sCommand(world: World): Command {
  return new Command('k8s')
    .description('prepare a Kubernetes cluster for Thaw')
    .addCommand(imagesCommand(world))
    .addCommand(installCommand(world))
    .addCommand(manifestCommand(world))
    .addCommand(uninstallCommand(world));
}

/**
 * The command `thaw k8s manifest JOB`, which prints a job as a manifest for `kubectl apply` and GitOps. It does not
 * contact a cluster.
 */
function manifestCommand(world: World): Command {
  const command = new Command('manifest')
    .description('print a job as a full manifest, for kubectl apply and GitOps')
    .argument('<job>', 'job file (YAML)')
    .action(async (job: string, options: FieldOptions) => {
      const parsed = await parseFile(world, job, options);
      // Rejects sources that cannot be stored in a workspace.
      fileSources(parsed);
      // kubectl reads YAML 1.1, in which words such as `no` and `on` have to be quoted.
      writeText(world.stdout, stringify(parsed.given, { version: '1.1', aliasDuplicateObjects: false, lineWidth: 0 }));
    });
  return addFieldOptions(command);
}

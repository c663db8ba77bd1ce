// The `thaw k8s` commands, which install Thaw on a cluster. Each subcommand has its own file.

import type { World } from '@thaw/terminal/command/world.ts';
import { Command } from 'commander';
import { imagesCommand } from './images.ts';
import { installCommand } from './install.ts';
import { manifestCommand } from './manifest.ts';
import { uninstallCommand } from './uninstall.ts';

export function k8sCommand(world: World): Command {
  return new Command('k8s')
    .description('prepare a Kubernetes cluster for Thaw')
    .addCommand(imagesCommand(world))
    .addCommand(installCommand(world))
    .addCommand(manifestCommand(world))
    .addCommand(uninstallCommand(world));
}

// Tells whether a path leaves the folder from which it is given. Set-up needs that too, so that it lies there.

export { leadsOut } from '../../setup/leads-out.mjs';

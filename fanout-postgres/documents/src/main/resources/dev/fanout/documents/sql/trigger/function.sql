-- Creates the trigger function. It runs with its owner's rights, so writers need no grants.
create or replace function ${function} returns trigger
language plpgsql security definer ${settings} as ${quote}
${header}${body}${quote};
revoke all on function ${function} from public;

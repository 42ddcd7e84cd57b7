-- Parameters: 1 definition · 2 reason · 3 keys or null · 4 lookup or null · 5 condition or null · 6 force · 7 confirmed
insert into ${schema}.document_job (definition, reason, keys, lookup, condition, force, confirmed)
values (?, ?, ?::text[], ?, ?, ?, ?)

-- Causes a refresh once access returns, because an earlier release may have loaded documents through a policy.
-- Parameters: 1 definition
update ${schema}.document_definition set coverage = coverage || '{access denied}' where name = ? and not coverage @> '{access denied}'

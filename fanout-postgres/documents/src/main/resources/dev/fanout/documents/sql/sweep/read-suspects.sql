-- Returns the remaining suspects that are not failing, with digest and tenant.
-- Parameters: 1 key · 2 definition
select d.id, d.digest || d.tenant
  from ${schema}.document_sweep s, ${schema}.document_state(s.definition, s.suspects) d
 where s.suspects_key = ? and s.definition = ? and not d.failing

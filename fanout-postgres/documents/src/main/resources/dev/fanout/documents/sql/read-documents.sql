-- Returns id, tenant, size and document. No engine accepts more than 20 MB, so such a document is not sent.
-- Parameters: those of the load
select p.id, p.tenant, octet_length(p.printed), case when octet_length(p.printed) <= 20000000 then p.printed end
  from (select l.id, l.tenant, l.document::text as printed from (${load}) l offset 0) p

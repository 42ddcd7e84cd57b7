-- Whether the attachment `a` is attached and writes to a store outside this database.
-- The children that produce documents write only to this database, so their state is restored with it.
a.detached_at is null and a.kind not in ('TRANSACTIONAL', 'STREAM', 'QUEUE')
   and not exists (select from ${schema}.document_definition d, ${schema}.stream s
                    where s.no = a.stream
                      and a.child in (d.name || '.resolver', d.name || '.refresher', d.name || '.from.' || s.name))

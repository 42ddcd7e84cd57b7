-- Estimates the units of work that search-page.sql will report. It counts at most 50,000 rows of a table, and otherwise takes the span
-- of the keys, so that its time does not grow with the history.
-- Reads: both ends of the primary keys of entity and event; a prefix of entity's unique key and of timer's primary key · Locks: nothing
select (select count(*)
          from (select from ${schema}.timer t
                 where t.tenant between coalesce(:tenant::text, '') and coalesce(:tenant::text, (select max(tenant) from ${schema}.timer))
                 limit 50000) timers)
       + coalesce((select count(*)
                     from (select from ${schema}.entity e
                            where e.tenant = :tenant::text
                              and e.type between coalesce(:entity_type::text, '')
                                  and coalesce(:entity_type::text, (select max(type) from ${schema}.entity where tenant = :tenant::text))
                            limit 50000) entities
                   having :tenant::text is not null and count(*) < 50000),
                  (select max(no) - min(no) + 1 from ${schema}.entity), 0)
       + coalesce((select max(seq) - min(seq) + 1 from ${schema}.event where :tenant::text is null), 0)

-- Searches one page of one part for the JSON path of unmask-search.sql. Only that part's branch runs. The page ends after a number of
-- rows or of bytes, whether or not it has hits. Returns the hits and the page's last row, in the order of reading.
-- (number, major, minor) is a row's position in its part. A state is version 0 of its entity. Only the sizes are read before the page
-- is cut, and a compressed state counts 16-fold, because its real size is not stored.
-- Reads: a range of timer's primary key, of entity's or event's primary key, or of entity's unique key with event by (entity_no,
--   version); entity by primary key for each event that matches · Locks: nothing
select coalesce(p.tenant, n.tenant) as tenant, coalesce(p.type, n.type) as type, coalesce(p.id, n.id) as id,
       p.hit and coalesce(p.type, n.type) = coalesce(:entity_type::text, p.type, n.type) as hit,
       p.number, p.major, p.minor, p.done, p.is_full
  from (select w.entity_no, w.tenant, w.type, w.id, w.number, w.major, w.minor, w.done, w.is_last,
               w.rows_read = :rows::integer or w.bytes_read >= :bytes::bigint as is_full,
               jsonb_path_exists(w.document, (select current_setting('fanout.search_condition', true)::jsonpath))
               or jsonb_path_exists(w.headers - array['fanout-revision', 'fanout-revision-of', 'fanout-erased'],
                                    (select current_setting('fanout.search_condition', true)::jsonpath))
               or w.timer_payloads is not null
                  and exists (select from unnest(w.timer_payloads, w.timer_headers) u (payload, headers)
                               where jsonb_path_exists(
                                         jsonb_build_array(u.payload::jsonb, u.headers::jsonb
                                                           - array['fanout-revision', 'fanout-revision-of', 'fanout-erased']),
                                         current_setting('fanout.search_condition', true)::jsonpath)) as hit
          from (select r.*, row_number() over reading as rows_read, sum(r.size) over reading as bytes_read,
                       sum(r.units) over reading as done, lead(false, 1, true) over reading as is_last
                  from ((select null::bigint as entity_no, t.tenant, t.entity_type as type, t.entity_id as id,
                                0::bigint as number, t.tenant as major, t.key as minor, 1 as units,
                                least(t.size, 1000000000)::integer as size, null::jsonb as document, null::jsonb as headers,
                                t.payloads as timer_payloads, t.headers as timer_headers
                           from ${schema}.timer t
                          where :part::text = 'TIMERS' and (t.tenant, t.key) > (:major::text, :minor::text)
                            and t.tenant <= coalesce(:tenant::text, (select max(tenant) from ${schema}.timer))
                          order by t.tenant, t.key limit :rows::integer)
                        union all
                        (select null, e.tenant, e.type, e.id, e.no, '', '', 1,
                                least(coalesce(pg_column_size(e.state), 0), 100000000)
                                * case when pg_column_compression(e.state) is null then 1 else 16 end,
                                e.state, null, null, null
                           from ${schema}.entity e
                          where :part::text = 'STATES' and e.no > :number::bigint
                          order by e.no limit :rows::integer)
                        union all
                        (select v.entity_no, null, null, null, v.seq, '', '', 1, v.size, v.payload, v.headers, null, null
                           from ${schema}.event v
                          where :part::text = 'EVENTS' and v.seq > :number::bigint
                          order by v.seq limit :rows::integer)
                        union all
                        (select null, e.tenant, e.type, e.id, x.version, e.type, e.id, (x.version = 0)::integer,
                                x.size, x.document, x.headers, null, null
                           from ${schema}.entity e,
                                lateral (select case when e.type = :major::text and e.id = :minor::text
                                                     then :number::bigint else -1 end as version) seen,
                                lateral (select 0::bigint as version, e.state as document, null::jsonb as headers,
                                                least(coalesce(pg_column_size(e.state), 0), 100000000)
                                                * case when pg_column_compression(e.state) is null then 1 else 16 end as size
                                          where seen.version < 0
                                         union all
                                         (select v.version, v.payload, v.headers, v.size
                                            from ${schema}.event v
                                           where v.entity_no = e.no and v.version > seen.version
                                           order by v.version limit :rows::integer)) x
                          where :part::text = 'TENANT' and e.tenant = :tenant::text and (e.type, e.id) >= (:major::text, :minor::text)
                            and e.type <= coalesce(:entity_type::text,
                                                   (select max(type) from ${schema}.entity where tenant = :tenant::text))
                          order by e.type, e.id, x.version limit :rows::integer)) r
                window reading as (rows unbounded preceding)) w
         where w.bytes_read - w.size < :bytes::bigint
        offset 0) p
  left join lateral (select e.tenant, e.type, e.id from ${schema}.entity e where p.hit and e.no = p.entity_no limit 1) n on true
 where p.hit or p.is_full or p.is_last

-- Returns the major version, and whether stored constants are little-endian, as the 'r' in the view pg_tables shows.
select pg_catalog.current_setting('server_version_num')::int / 10000, r.ev_action::text like '%:constvalue 1 [ 114 %'
  from pg_catalog.pg_rewrite r
 where r.ev_class = 'pg_catalog.pg_tables'::regclass

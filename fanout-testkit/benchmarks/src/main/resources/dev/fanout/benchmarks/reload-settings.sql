-- Puts changed settings into effect.
select pg_reload_conf()

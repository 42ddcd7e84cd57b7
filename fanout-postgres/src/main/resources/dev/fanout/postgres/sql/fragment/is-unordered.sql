-- Whether a rebuild that should replay in append order (expect-order.sql) has read by entity.
-- Requires: r, a row of rebuild
(select min(u.partition) < 0 and max(u.entity_no) > 0 from ${schema}.rebuild_place u where u.rebuild = r.no)

-- Whether the last move of the database is the only reason to report the attachment `a` (open-promotion-proofs.sql).
-- An acceptance since the move excludes it, because accept-loss.sql resets `missed`. A rebuild changes the attachment's number.
a.detached_at is null and not a.missed and pg_catalog.strpos(a.child, '@') = 0
   and exists (select from (select n.no, n.began_at from ${schema}.incarnation n order by n.no desc limit 1) i
                where a.declared -> 'promotion' @> pg_catalog.jsonb_build_object('attachment', a.no, 'to', i.no, 'proved', false)
                  and coalesce(a.loss_accepted_at < i.began_at, true)
                  and not exists (select from ${schema}.rebuild r
                                   where r.child = a.child and r.cause is not null and r.form = 'DRILL'
                                     and coalesce(r.ended_at > i.began_at, true)))

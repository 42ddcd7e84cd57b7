-- Takes a resource by compare-and-set on its token; the token grows by one.
-- :seen_token is 0 for a lease that was never taken.
-- Counts a death if another node still owned the lease (Leases.crashes).
-- Writes: lease by primary key · Locks: that row; waits for a transaction whose fence holds it FOR SHARE, at most lock_timeout
-- Returns the new token; no row if another was first. An insert would not do alone: with a token above 0 it must not create.
with moved as (
    update ${schema}.lease
       set node = taker.id, token = token + 1, ended = false, calling = null,
           deaths = deaths + case when node <> taker.id and not ended then 1 else 0 end,
           crashed_in = case when node <> taker.id and not ended and calling is not null then crashed_in || calling else crashed_in end
      from (select :node::bigint as id) taker
     where resource = :resource and token = :seen_token returning token
), made as (
    insert into ${schema}.lease (resource, node, token)
    select :resource, :node::bigint, 1 where :seen_token = 0 and not exists (select from moved)
    on conflict (resource) do nothing
    returning token
)
select token from moved union all select token from made

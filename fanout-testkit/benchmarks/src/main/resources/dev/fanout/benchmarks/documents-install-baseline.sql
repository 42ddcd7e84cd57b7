-- The baseline of the trigger's cost: the change stream and the triggers of table product, as fanout generates them
-- for schema version 27. Do not update this text when the generator changes.
insert into fanout.stream (name, partitions, partitioner, entity_types, lane, retention, history)
values ('product.changes', 1, 'entity-1', '{}', 0, '24 hours', '1d');
create or replace function "public".fanout_product_product_44ab9c68() returns trigger
language plpgsql security definer set search_path = pg_catalog, pg_temp set jit = off as $fanout_product_product_44ab9c68$
-- version 58646d951d6baf75
declare
    v_keys text[];
    v_pairs text[];
    v_type text;
    v_stored boolean;
begin
    if tg_op = 'TRUNCATE' then
        v_type := 'all';
    else
        begin
            if tg_op = 'UPDATE' then
                v_pairs := array(select case when record_image_eq(row(o."brand_id", o."description", o."id", o."name", o."price"), row(n."brand_id", n."description", n."id", n."name", n."price")) then '{null,null}'
                                             else array[(o."id"::text collate "C"), nullif((n."id"::text collate "C"), (o."id"::text collate "C"))] end
                                   from fanout_old o, fanout_new n limit 2);
                if cardinality(v_pairs) <= 2 then
                    v_keys := array_remove(array[v_pairs[1][1], v_pairs[1][2]], null);
                else
                    v_keys := array(select distinct c.k
                                      from (select (t."id"::text collate "C") as k, (row(t."brand_id", t."description", t."id", t."name", t."price")::text collate "C") as r, -1 as n from fanout_old t
                                             union all
                                            select (t."id"::text collate "C"), (row(t."brand_id", t."description", t."id", t."name", t."price")::text collate "C"), 1 from fanout_new t) c
                                     where c.k is not null group by c.k, c.r having sum(c.n) <> 0 limit 500001);
                end if;
            elsif tg_op = 'INSERT' then
                v_keys := array(select distinct (t."id"::text collate "C") from fanout_new t where (t."id"::text collate "C") is not null limit 500001);
            else
                v_keys := array(select distinct (t."id"::text collate "C") from fanout_old t where (t."id"::text collate "C") is not null limit 500001);
            end if;
        exception when syntax_error_or_access_rule_violation then
            v_keys := '{}';
            v_type := 'unreadable';
        end;
        if v_keys <> '{}' then
            if to_regnamespace('"fanout"') is not null then
                v_stored := "fanout".document_changed('product', 'product_b97de882', v_keys);
            end if;
        end if;
    end if;
    if v_type is not null then
        if to_regnamespace('"fanout"') is not null then
            perform "fanout".document_changed('product', v_type, '{}');
        end if;
    end if;
    return null;
end
$fanout_product_product_44ab9c68$;
revoke all on function "public".fanout_product_product_44ab9c68() from public;
create or replace trigger fanout_product_product_44ab9c68_insert after insert on "public"."product"
    referencing new table as fanout_new for each statement execute function "public".fanout_product_product_44ab9c68();
create or replace trigger fanout_product_product_44ab9c68_update after update on "public"."product"
    referencing old table as fanout_old new table as fanout_new for each statement execute function "public".fanout_product_product_44ab9c68();
create or replace trigger fanout_product_product_44ab9c68_delete after delete on "public"."product"
    referencing old table as fanout_old for each statement execute function "public".fanout_product_product_44ab9c68();
create or replace trigger fanout_product_product_44ab9c68_truncate after truncate on "public"."product"
    for each statement execute function "public".fanout_product_product_44ab9c68();


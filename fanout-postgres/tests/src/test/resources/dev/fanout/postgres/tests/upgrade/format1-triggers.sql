-- Records changes for documents item. To remove the triggers, drop the function with CASCADE.
do $$
begin
    if to_regnamespace('"fanout"') is not null then
        if not has_table_privilege(to_regclass('"fanout".outbox'), 'insert') then
            raise insufficient_privilege using message = 'role ' || current_user
                || ' cannot own the triggers of documents item: make it a member of the appender role of fanout';
        end if;
    end if;
end
$$;
create or replace function "public".fanout_item_item_68fe76fb() returns trigger
language plpgsql security definer set search_path = pg_catalog, pg_temp set jit = off as $fanout_item_item_68fe76fb$
-- version 9dce70278abf71f6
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
                v_pairs := array(select case when record_image_eq(row(o."id", o."name"), row(n."id", n."name")) then '{null,null}'
                                             else array[(o."id"::text collate "C"), nullif((n."id"::text collate "C"), (o."id"::text collate "C"))] end
                                   from fanout_old o, fanout_new n limit 2);
                if cardinality(v_pairs) <= 2 then
                    v_keys := array_remove(array[v_pairs[1][1], v_pairs[1][2]], null);
                else
                    v_keys := array(select distinct c.k
                                      from (select (t."id"::text collate "C") as k, (row(t."id", t."name")::text collate "C") as r, -1 as n from fanout_old t
                                             union all
                                            select (t."id"::text collate "C"), (row(t."id", t."name")::text collate "C"), 1 from fanout_new t) c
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
                v_stored := "fanout".document_changed('item', 'item_ba2cf8a7', v_keys);
            end if;
        end if;
    end if;
    if v_type is not null then
        if to_regnamespace('"fanout"') is not null then
            perform "fanout".document_changed('item', v_type, '{}');
        end if;
    end if;
    return null;
end
$fanout_item_item_68fe76fb$;
revoke all on function "public".fanout_item_item_68fe76fb() from public;
create or replace trigger fanout_item_item_68fe76fb_insert after insert on "public"."item"
    referencing new table as fanout_new for each statement execute function "public".fanout_item_item_68fe76fb();
create or replace trigger fanout_item_item_68fe76fb_update after update on "public"."item"
    referencing old table as fanout_old new table as fanout_new for each statement execute function "public".fanout_item_item_68fe76fb();
create or replace trigger fanout_item_item_68fe76fb_delete after delete on "public"."item"
    referencing old table as fanout_old for each statement execute function "public".fanout_item_item_68fe76fb();
create or replace trigger fanout_item_item_68fe76fb_truncate after truncate on "public"."item"
    for each statement execute function "public".fanout_item_item_68fe76fb();

-- Records changes for documents item. To remove the triggers, drop the function with CASCADE.
do $$
begin
    if to_regnamespace('"fanout"') is not null then
        if not has_table_privilege(to_regclass('"fanout".outbox'), 'insert') then
            raise insufficient_privilege using message = 'role ' || current_user
                || ' cannot own the triggers of documents item: make it a member of the appender role of fanout';
        end if;
    end if;
end
$$;
create or replace function "public".fanout_item_review_85ad5607() returns trigger
language plpgsql security definer set search_path = pg_catalog, pg_temp set jit = off as $fanout_item_review_85ad5607$
-- version bed27c691b8d0c59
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
            v_keys := case when tg_op = 'UPDATE' and (row(old."item_id", old."stars")::text collate "C") = (row(new."item_id", new."stars")::text collate "C") then '{}'
                           else array_remove(array[(old."item_id"::text collate "C"), nullif((new."item_id"::text collate "C"), (old."item_id"::text collate "C"))], null) end;
        exception when syntax_error_or_access_rule_violation then
            v_keys := '{}';
            v_type := 'unreadable';
        end;
        if v_keys <> '{}' then
            if to_regnamespace('"fanout"') is not null then
                v_stored := "fanout".document_changed('item', 'review_2e990981', v_keys);
            end if;
        end if;
        begin
            v_keys := case when tg_op = 'UPDATE' and (row(old."item_id", old."stars")::text collate "C") = (row(new."item_id", new."stars")::text collate "C") then '{}'
                           else array_remove(array[(old."item_id"::text collate "C"), nullif((new."item_id"::text collate "C"), (old."item_id"::text collate "C"))], null) end;
        exception when syntax_error_or_access_rule_violation then
            v_keys := '{}';
            v_type := 'unreadable';
        end;
        if v_keys <> '{}' then
            if to_regnamespace('"fanout"') is not null then
                v_stored := "fanout".document_changed('item', 'review_a26faf0d', v_keys);
            end if;
        end if;
    end if;
    if v_type is not null then
        if to_regnamespace('"fanout"') is not null then
            perform "fanout".document_changed('item', v_type, '{}');
        end if;
    end if;
    return null;
end
$fanout_item_review_85ad5607$;
revoke all on function "public".fanout_item_review_85ad5607() from public;
create or replace trigger fanout_item_review_85ad5607_row after insert or update or delete on "public"."review"
    for each row execute function "public".fanout_item_review_85ad5607();
create or replace trigger fanout_item_review_85ad5607_truncate after truncate on "public"."review"
    for each statement execute function "public".fanout_item_review_85ad5607();

-- A statement's keys in a dependency of a format 1 function. MUST NOT change: older nodes look for its hash.
            if tg_op = 'UPDATE' then
                v_pairs := array(select case when record_image_eq(${old_values}, ${new_values}) then '{null,null}'
                                             else array[${old_key}, nullif(${new_key}, ${old_key})] end
                                   from fanout_old o, fanout_new n limit 2);
                if cardinality(v_pairs) <= 2 then
                    v_keys := array_remove(array[v_pairs[1][1], v_pairs[1][2]], null);
                else
                    v_keys := array(select distinct c.k
                                      from (select ${key} as k, (${values}::text collate "C") as r, -1 as n from fanout_old t
                                             union all
                                            select ${key}, (${values}::text collate "C"), 1 from fanout_new t) c
                                     where c.k is not null group by c.k, c.r having sum(c.n) <> 0 limit 500001);
                end if;
            elsif tg_op = 'INSERT' then
                v_keys := array(select distinct ${key} from fanout_new t where ${key} is not null limit 500001);
            else
                v_keys := array(select distinct ${key} from fanout_old t where ${key} is not null limit 500001);
            end if;

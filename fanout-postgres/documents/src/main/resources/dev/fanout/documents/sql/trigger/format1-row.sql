-- A row's keys in a dependency of a format 1 function. MUST NOT change: older nodes look for its hash.
            v_keys := case when tg_op = 'UPDATE' and (${old_values}::text collate "C") = (${new_values}::text collate "C") then '{}'
                           else array_remove(array[${old_key}, nullif(${new_key}, ${old_key})], null) end;

-- Unmasks the searched value, and keeps its JSON path for search-page.sql until the transaction ends. The path matches a string, an
-- object's key and, if the value is a decimal, a number. to_json quotes the value, so it stays text. chr(63) is a question mark.
-- Also rules out a full sort, which would read all events of a tenant for each page.
-- Parameters: 1 the value in UTF-8, XORed with the pad of begin-search.sql, in hex
-- Reads: nothing · Locks: nothing
select pg_catalog.set_config('fanout.search_condition',
                             format('strict $.** %s (@ == %2$s || exists(@.%2$s)%3$s)', chr(63), to_json(v.value),
                                    case when v.value ~ '^-{0,1}(0|[1-9][0-9]*)([.][0-9]+){0,1}$' then ' || @ == ' || v.value end),
                             true) is not null,
       pg_catalog.set_config('enable_sort', 'off', true)
  from (select convert_from(decode(string_agg(lpad(to_hex(get_byte(g.masked, i) # get_byte(g.pad, i)), 2, '0'), '' order by i), 'hex'),
                            'UTF8') as value
          from (select decode(?::text, 'hex') as masked, decode(current_setting('fanout.search_pad', true), 'hex') as pad offset 0) g,
               generate_series(0, length(g.masked) - 1) i) v

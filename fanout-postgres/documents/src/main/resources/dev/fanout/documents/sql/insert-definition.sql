-- Parameters: 1 definition · 2 fingerprint · 3 partial children
insert into ${schema}.document_definition (name, fingerprint, partial_children) values (?, ?, ?::text[]) on conflict (name) do nothing

-- Parameters: 1 definition · 2 fingerprint
insert into ${schema}.document_definition (name, fingerprint) values (?, ?) on conflict (name) do nothing

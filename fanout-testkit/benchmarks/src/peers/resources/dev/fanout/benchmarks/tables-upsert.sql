-- Applies one event to the read model.
-- Parameters: 1 id · 2 customer · 3 cents · 4 note
insert into purchase values (?, ?, ?, ?) on conflict (id) do update set cents = excluded.cents

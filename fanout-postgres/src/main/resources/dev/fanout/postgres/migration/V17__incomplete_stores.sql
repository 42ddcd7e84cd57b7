-- fanout: derived stores that were emptied, and blue/green rebuilds whose new generation is incomplete.

-- The first id that the projection gave for its store, and whether a later one differed. Both apply only while store_epoch equals epoch,
-- because a node of an earlier release starts a rebuild without clearing them.
alter table ${schema}.attachment
    add column store_id      text,
    add column store_epoch   text,
    add column store_emptied boolean not null default false;

alter table ${schema}.rebuild
    add column discarded boolean not null default false, -- the new generation discarded an event that the serving one has applied
    add column forced    boolean not null default false; -- switch although the new generation is incomplete

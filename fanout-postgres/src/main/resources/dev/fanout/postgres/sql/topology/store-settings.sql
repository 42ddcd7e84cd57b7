-- Merges the settings that a node declares into its children's. Writes only what differs, and leaves a locked row to the next call.
-- Writes: attachment (small, full scan) · Locks: the changed rows, without waiting
with changed as materialized (
    select b.no, d.settings::jsonb as settings
      from unnest(:attachments::integer[], :settings::text[]) d (no, settings)
      join ${schema}.attachment b on b.no = d.no
     where not b.settings @> d.settings::jsonb
       for no key update of b skip locked
)
update ${schema}.attachment a set settings = a.settings || c.settings from changed c where a.no = c.no

-- fanout: versions of a definition of documents.
--
-- Nodes of earlier releases ignore these columns. They overwrite the coverage, so the catalog state cannot be a part of it.
alter table ${schema}.document_definition
    add column declared      text,  -- the hash of the declaration that led to the fingerprint, followed by that fingerprint
    add column catalog_state jsonb, -- the catalog entries that the documents depend on, as of the last check
    add column migration_job bigint not null default 0, -- the last refresh after a migration; it does not wait for the end of a deploy
    add column nodes         jsonb not null default '{}'; -- the hash of each running node's declaration, by node id

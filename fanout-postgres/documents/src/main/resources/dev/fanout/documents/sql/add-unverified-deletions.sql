-- Parameters: 1 deletions · 2 definition
update ${schema}.document_definition set unverified_deletions = unverified_deletions + ? where name = ?

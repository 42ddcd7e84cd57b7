-- Makes a database that is a copy of a template.
-- Parameters: {{database}}, {{template}}, quoted names.
-- FILE_COPY takes half the time of WAL_LOG. It costs checkpoints, but so does dropping the copy.
CREATE DATABASE {{database}} TEMPLATE {{template}} STRATEGY FILE_COPY

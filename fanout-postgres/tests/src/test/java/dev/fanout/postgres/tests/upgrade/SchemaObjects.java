// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/** Queries that describe the functions and views of the schema fanout. */
final class SchemaObjects {

    /**
     * Each row starts with the object's name and a space. A view's text omits two things that depend on when it was
     * created: the implicit column names that a dump spells out, and the columns that the row type of attachment had.
     */
    static final String DEFINITIONS = """
            select proname || ' ' || pg_get_functiondef(oid) from pg_proc where pronamespace = 'fanout'::regnamespace
            union all
            select concat_ws(' ', relname, reloptions,
                             regexp_replace(pg_get_viewdef(oid), ' AS (int8|text|"interval")(?![a-z_])|(?<= a)[(]no, child, [^)]*[)]', '', 'g'))
              from pg_class where relnamespace = 'fanout'::regnamespace and relkind = 'v'""";

    /** The owner and the privileges. The tables' owner appears as "owner", so that rows of two databases compare. */
    static final String ACCESS = """
            with object (name, owner, acl) as (
                select oid::regprocedure::text, proowner, coalesce(proacl, acldefault('f', proowner)) from pg_proc
                 where pronamespace = 'fanout'::regnamespace
                union all
                select relname::text, relowner, coalesce(relacl, acldefault('r', relowner)) from pg_class
                 where relnamespace = 'fanout'::regnamespace and relkind = 'v')
            select concat_ws(' ', o.name, 'of', coalesce(nullif(o.owner, t.relowner)::regrole::text, 'owner'), a.privilege_type, 'to',
                             case a.grantee when 0 then 'public' when t.relowner then 'owner' else a.grantee::regrole::text end)
              from object o, aclexplode(o.acl) a, pg_class t where t.oid = 'fanout.outbox'::regclass""";

    /** Creates a role named after the database, and transfers the schema to it. */
    static final String TRANSFER_TO_NEW_OWNER = """
            do $$
            declare
                v_owner text := quote_ident(current_database() || '_owner');
                v_object text;
            begin
                execute 'create role ' || v_owner;
                for v_object in
                    select 'schema fanout'
                    union all
                    select 'table ' || oid::regclass from pg_class c
                     where relnamespace = 'fanout'::regnamespace and relkind in ('r', 'p', 'v', 'S')
                       and (relkind <> 'S' or not exists (select from pg_depend where objid = c.oid and deptype in ('a', 'i')))
                    union all
                    select 'function ' || oid::regprocedure from pg_proc where pronamespace = 'fanout'::regnamespace
                loop
                    execute 'alter ' || v_object || ' owner to ' || v_owner;
                end loop;
            end
            $$""";

    private SchemaObjects() {}

    /** Runs scripts in a transaction, which closing the connection rolls back, together with the roles that it creates. */
    static Connection begin(TestDatabase database, String... scripts) throws SQLException {
        Connection connection = database.connect();
        try (Statement statement = connection.createStatement()) {
            connection.setAutoCommit(false);
            statement.setEscapeProcessing(false);
            for (String script : scripts) {
                statement.execute(script);
            }
            return connection;
        } catch (SQLException e) {
            connection.close();
            throw e;
        }
    }

    static List<String> column(Connection connection, String query) throws SQLException {
        List<String> values = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            while (row.next()) {
                values.add(row.getString(1));
            }
        }
        return values;
    }
}

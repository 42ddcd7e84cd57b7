// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.jdksearch;

import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.lang.module.ModuleFinder;
import java.lang.module.ModuleReader;
import java.lang.module.ModuleReference;
import java.util.function.Predicate;

/** The application's tables: the packages and top-level classes of the running JDK. They do not use fanout. */
final class JdkTables {

    private static final String TABLES = """
            create table package (id serial primary key, name text not null);
            create table class (id serial primary key, package_id int not null references package on delete cascade,
                                name text not null);
            create index on class (package_id)
            """;

    /** Takes a module's class names with spaces between them. */
    private static final String INSERT_MODULE = """
            with c as (select regexp_match(name, '(.*)[.](.*)') as part from unnest(string_to_array(?, ' ')) name),
                 p as (insert into package (name) select distinct part[1] from c returning id, name)
            insert into class (package_id, name) select p.id, part[2] from c join p on p.name = part[1]
            """;

    private JdkTables() {}

    /** Creates the tables, and fills them from the modules whose name the filter accepts. */
    static void create(TestDatabase database, Predicate<String> modules) throws IOException {
        database.execute(TABLES);
        for (ModuleReference module : ModuleFinder.ofSystem().findAll()) {
            String name = module.descriptor().name();
            if (modules.test(name)) {
                database.execute(INSERT_MODULE, classNames(module));
            }
        }
        database.execute("analyze package, class");
    }

    private static String classNames(ModuleReference module) throws IOException {
        try (ModuleReader reader = module.open()) {
            return String.join(
                    " ",
                    reader.list()
                            .filter(file -> file.matches("[\\w/]+/\\w+\\.class"))
                            .map(file ->
                                    file.substring(0, file.lastIndexOf('.')).replace('/', '.'))
                            .toList());
        }
    }
}

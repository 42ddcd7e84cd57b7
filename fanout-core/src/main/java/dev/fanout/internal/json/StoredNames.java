// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the other names under which a getter's value is stored. Jackson 2 writes {@code getEMail()} as {@code email},
 * and Jackson 3 as {@code eMail}. Kotlin appends its module to the getter of an {@code internal val}: {@code note$shop}.
 */
final class StoredNames {

    private StoredNames() {}

    /** Returns the name that Jackson 2 derives from a getter. It puts all leading capitals in lower case. */
    static String inJackson2(String getter) {
        char[] name = getter.replaceFirst("^(get|is)", "").toCharArray();
        for (int i = 0; i < name.length && Character.isUpperCase(name[i]); i++) {
            name[i] = Character.toLowerCase(name[i]);
        }
        return new String(name);
    }

    /**
     * Lists the aliases of a property that Jackson reads.
     *
     * @param written the name of each written property, with its name in Jackson 2
     * @param taken the names that the class already reads
     */
    static List<String> aliases(String property, Map<String, String> written, Set<String> taken) {
        return written.entrySet().stream()
                .filter(one -> written.containsKey(property)
                        ? one.getKey().equals(property)
                        : isSpelling(one.getKey(), property))
                .flatMap(one -> Stream.of(one.getKey(), one.getValue()))
                // The constructor needs the value of an internal var, although a setter has its name.
                .filter(name -> !taken.contains(name) || isInternal(name, property))
                .distinct()
                .toList();
    }

    private static boolean isSpelling(String written, String property) {
        return written.equalsIgnoreCase(property) || isInternal(written, property);
    }

    /** Returns whether a written name is that of an {@code internal val}, such as {@code paid$shop} for {@code isPaid}. */
    static boolean isInternal(String written, String name) {
        String plain = written.substring(0, Math.max(written.indexOf('$'), 0));
        return !plain.isEmpty() && (name.equalsIgnoreCase(plain) || name.equalsIgnoreCase("is" + plain));
    }
}

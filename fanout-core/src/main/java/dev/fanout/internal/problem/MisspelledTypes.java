// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.problem;

import dev.fanout.Filter;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns when a filter rejects an event type that is one typing error away from a type that it names and has not matched
 * yet. Other rejections are normal, because most children handle only some types. Thread-safe.
 */
public final class MisspelledTypes {

    private static final Logger LOG = LoggerFactory.getLogger(MisspelledTypes.class);
    private static final int MAX_TYPES = 1_000;

    /** Matches the names that end in a usual verb that is one letter away from another. */
    private static final String SIMILAR_VERBS =
            "(?i).*(b?locked|s[hk]ipped|cha[nr]ged|star[rt]ed|lin?ked|pa[cr]ked|marked"
                    + "|[hp]osted|ported|[fm]a?iled|[bfk]illed|dep?leted|resen?t|clo[ns]ed|pla[cy]ed|pa[rsu]sed|track?ed|loa[dn]ed"
                    + "|[bc]ooked|[nv]oted|s[ce]aled|ready?|expire[ds])";

    private final String owner;
    private final Filter filter;
    private final Set<String> seen = ConcurrentHashMap.newKeySet();

    /** Creates the check for the filter of a child or a bean, which {@code owner} names. */
    public MisspelledTypes(String owner, Filter filter) {
        this.owner = owner;
        this.filter = filter;
    }

    /** Notes the type of an event that reaches the filter. */
    public void observe(String type) {
        if (seen.contains(type) || seen.size() >= MAX_TYPES || !seen.add(type) || filter.passesType(type)) {
            return;
        }
        Stream<String> prefixes = filter.prefixes().stream()
                .filter(prefix -> resemble(prefix, type.substring(0, type.indexOf('.', prefix.length() - 2) + 1)))
                .filter(prefix -> seen.stream().noneMatch(other -> other.startsWith(prefix)))
                .map(prefix -> prefix + "*");
        Stream.concat(filter.types().stream().filter(named -> !seen.contains(named) && resemble(named, type)), prefixes)
                .findFirst()
                .ifPresent(named -> LOG.warn(
                        "{} handles '{}', and does not receive the events of the similar type '{}'. If one of the names is"
                                + " mistyped, correct it. Otherwise ignore this warning, or handle both types",
                        owner,
                        named,
                        type));
    }

    /**
     * Returns whether two names differ only in case, separators and one missing, swapped or wrong letter. Digits, a short
     * last word, a changed vowel and two usual verbs, such as "shipped" and "skipped", tell real names apart.
     */
    public static boolean resemble(String expected, String actual) {
        String one = letters(expected);
        String other = letters(actual);
        int start = 0;
        int end = 0;
        int shorter = Math.min(one.length(), other.length());
        while (start < shorter && one.charAt(start) == other.charAt(start)) {
            start++;
        }
        while (start + end < shorter && one.charAt(one.length() - 1 - end) == other.charAt(other.length() - 1 - end)) {
            end++;
        }
        String rest = one.substring(start, one.length() - end) + "/" + other.substring(start, other.length() - end);
        return rest.equals("/")
                || (Stream.of(expected, actual).allMatch(name -> name.matches(".*\\p{L}{3}[^\\p{L}]*"))
                        && rest.matches("\\p{L}?/\\p{L}?|(\\p{L})(\\p{L})/\\2\\1")
                        && !rest.matches("[aeiou]/[aeiou]")
                        && !(expected.matches(SIMILAR_VERBS)
                                && actual.matches(SIMILAR_VERBS)
                                && !lastWord(expected).equals(lastWord(actual))));
    }

    private static String lastWord(String name) {
        return name.replaceFirst(".*[^\\p{L}]", "");
    }

    private static String letters(String name) {
        return name.toLowerCase(Locale.ROOT).replaceAll("[^\\p{L}\\p{N}]", "");
    }
}

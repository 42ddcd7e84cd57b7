// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Removes passwords from messages, including those that quote an argument or come from the driver or the server. */
final class Secrets {

    private static final String MASK = "***";

    /** A URL with credentials, a possibly truncated connection URL, or a password setting. */
    private static final Pattern CREDENTIALS = Pattern.compile(
            "(jdbc:)?postgres(ql)?:/+[^\\s/]\\S*|jdbc:\\S+\\?\\S*|://[^\\s/]*:\\S*@\\S*|password\\s*=\\s*\\S+",
            Pattern.CASE_INSENSITIVE);

    private final List<String> arguments;
    private final List<Pattern> passwords = new ArrayList<>();

    Secrets(List<String> arguments) {
        // A password can contain spaces, so the pattern alone does not find its end.
        this.arguments = arguments.stream()
                .map(argument -> argument.replaceFirst("^--(?!password=)[a-z-]+=", ""))
                .filter(argument -> CREDENTIALS.matcher(argument).find())
                .toList();
    }

    /** Masks the password wherever it is not part of a longer word. */
    void add(String password) {
        if (!password.isEmpty()) {
            passwords.add(Pattern.compile("(?<!\\p{Alnum})" + Pattern.quote(password) + "(?!\\p{Alnum})"));
        }
    }

    String mask(String message) {
        String masked = message;
        for (String argument : arguments) {
            masked = masked.replace(argument, MASK);
        }
        for (Pattern password : passwords) {
            masked = password.matcher(masked).replaceAll(MASK);
        }
        return CREDENTIALS.matcher(masked).replaceAll(MASK);
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses the value of a {@code --limit} option. */
final class Limit implements ITypeConverter<Integer> {

    @Override
    public Integer convert(String text) {
        if (!text.matches("[1-9]\\d{0,5}")) {
            throw new TypeConversionException("expected a number from 1 to 999999");
        }
        return Integer.valueOf(text);
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

/**
 * The content of a page.
 *
 * @param template the template's name
 * @param title the title in the browser's tab
 * @param refreshSeconds how often the browser fetches the page again; 0 for never
 * @param model the template's values
 */
record Page(String template, String title, int refreshSeconds, Model model) {

    /** Adds a value to the model, or replaces it. */
    Page with(String name, Object value) {
        model.with(name, value);
        return this;
    }
}

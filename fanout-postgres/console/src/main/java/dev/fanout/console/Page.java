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

    /** Returns a page that asks before an action. Its button posts to {@code url}, and {@code back} cancels. */
    static Page confirmation(String question, String warning, String label, String url, String back) {
        Model model = new Model()
                .with("warning", warning)
                .with("label", label)
                .with("example", "")
                .with("rebuild", false)
                .with("url", url)
                .with("back", back);
        return new Page("confirm", question, 0, model);
    }

    /** Adds a value to the model, or replaces it. */
    Page with(String name, Object value) {
        model.with(name, value);
        return this;
    }
}

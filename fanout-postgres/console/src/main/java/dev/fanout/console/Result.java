// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

/** The result of an action. A redirect carries only its name and a count, so a link cannot inject a message. */
enum Result {
    REQUEUED("Requested redelivery for %s. A running node executes the request."),
    DISCARDED(
            "Requested discarding the parked events of %s. A running node executes the request, and runs no fallback."),
    EVENT_DISCARDED("Discarded the event without a fallback. Delivery continues with the later events of its entity."),
    RETRY_REQUESTED("Requested the retry. The node that runs the handler executes the request."),
    ITEMS_REQUEUED("Requeued %s."),
    ITEMS_DISCARDED("Discarded %s."),
    PAUSED("Paused the delivery."),
    RESUMED("Resumed the delivery."),
    INSTANCE_PAUSED("Paused the instance."),
    INSTANCE_RESUMED("Resumed the instance."),
    RETRYING("The waiting items are due now."),
    REBUILDING("Started the rebuild."),
    CANCELLED("Cancelled the rebuild."),
    FORCED("The handler switches as soon as its new generation has caught up."),
    REFRESHING("Requested the refresh. A node that declares the documents runs it."),
    DELETIONS_CONFIRMED("Confirmed the deletions. A node that declares the documents executes them."),
    REFRESH_CANCELLED("Cancelled the refresh."),
    AUDIT_REQUESTED("Requested a pass. A node that declares the audit runs it."),
    REPAIR_REQUESTED(
            "Requested the repair. A node that declares the audit repairs the known findings first, and completes a pass."),
    UNCHANGED("Nothing was changed: the action no longer applies.");

    private final String text;

    Result(String text) {
        this.text = text;
    }

    /** Returns the message that the request's URL selects, or an empty string. */
    static String message(Exchange exchange) {
        String digits = exchange.optional("count");
        for (Result result : values()) {
            if (result.name().equals(exchange.optional("done")) && digits.matches("[0-9]{1,18}")) {
                long count = Long.parseLong(digits);
                return result.text.replace(
                        "%s",
                        result == ITEMS_REQUEUED || result == ITEMS_DISCARDED
                                ? Formats.count(count, "dead item", "dead items")
                                : Formats.entities(count));
            }
        }
        return "";
    }
}

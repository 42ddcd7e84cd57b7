// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

/**
 * Thrown when a stream cannot be deleted because it does not exist or is still in use. The message gives the reason and
 * remedy.
 */
public final class DeletionRefusedException extends FanoutException {

    private static final long serialVersionUID = 1L;

    private final String stream;

    /**
     * Creates the exception.
     *
     * @param stream the stream
     * @param why what depends on it, and what to do
     */
    public DeletionRefusedException(String stream, String why) {
        super("stream '" + stream + "' is not deleted: " + why);
        this.stream = stream;
    }

    /** {@return the stream's name} */
    public String stream() {
        return stream;
    }
}

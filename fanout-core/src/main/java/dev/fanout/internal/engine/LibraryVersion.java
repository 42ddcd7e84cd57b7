// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

/** The version that {@code .ci/set-version} writes. It is a constant because a shaded jar has the application's manifest. */
final class LibraryVersion {

    static final String NUMBER = "0.15.0";

    private LibraryVersion() {}
}

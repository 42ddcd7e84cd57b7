// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.life;

/** An action of the scenario or of its operator. */
@FunctionalInterface
interface Step {

    void run() throws Exception;
}

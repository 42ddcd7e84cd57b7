/** Injects the same faults into dual writes and into fanout, and measures how long the stores stay wrong unnoticed. */
@NullMarked
package dev.fanout.examples.dualwrite;

import org.jspecify.annotations.NullMarked;

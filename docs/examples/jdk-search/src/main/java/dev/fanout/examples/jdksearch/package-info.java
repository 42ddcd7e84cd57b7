/** Keeps a Lucene index equal to a query over three tables, which hold the classes of the running JDK. */
@NullMarked
package dev.fanout.examples.jdksearch;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
package kotlin.coroutines;

/** Has the name of Kotlin's type. The real library would switch on Spring's Kotlin support in every test of this module. */
public interface Continuation<T> {}

// SPDX-License-Identifier: Apache-2.0
/** The doctor on healthy databases and on planted faults. */
package dev.fanout.postgres.tests.doctor;

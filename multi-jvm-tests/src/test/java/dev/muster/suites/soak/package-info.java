/** The soak test, and the small shop that it runs. */
package dev.muster.suites.soak;

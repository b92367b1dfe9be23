/** Floods nodes with small heaps through each of their entry points. */
package dev.muster.suites.flood;

package dev.muster.suites;

/** The first edition of the views. */
final class ListingEdition {
    private ListingEdition() {}

    static int number() {
        return 1;
    }
}

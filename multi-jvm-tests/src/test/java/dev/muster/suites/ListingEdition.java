package dev.muster.suites;

/** Which edition of the views in {@link Listing} this release declares. The release {@link #FORMER} has the first. */
final class ListingEdition {
    static final String FORMER = "src/test/releases/listings-1";

    private ListingEdition() {}

    static int number() {
        return 2;
    }
}

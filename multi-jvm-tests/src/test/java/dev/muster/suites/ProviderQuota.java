package dev.muster.suites;

/** The rate that this release of {@link Purchase} declares. The release {@link #FORMER} declares a higher one. */
final class ProviderQuota {
    static final String FORMER = "src/test/releases/quota-1";

    private ProviderQuota() {}

    static int perSecond() {
        return 5;
    }
}

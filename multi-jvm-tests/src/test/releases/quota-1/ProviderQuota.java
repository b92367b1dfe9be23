package dev.muster.suites;

/** The rate of the first release. */
final class ProviderQuota {
    private ProviderQuota() {}

    static int perSecond() {
        return 8;
    }
}

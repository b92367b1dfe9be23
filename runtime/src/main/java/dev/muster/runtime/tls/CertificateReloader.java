package dev.muster.runtime.tls;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.risk.CurrentRisks;
import dev.muster.membership.risk.Risk;
import dev.muster.runtime.StartFailure;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.dispatch.Dispatchers;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Reloads a node's TLS stores when their files change.
 *
 * <p>Changed files are loaded only after two consecutive polls have read the same content, so that a copy in progress
 * causes no warning. Unusable files are rejected with a single warning, and the previous stores stay in use. Polls are
 * serialized; any thread may read the current stores.
 */
final class CertificateReloader {
    private static final Logger LOG = OneLineLogger.of(NodeCertificates.class);
    /** Long enough for an operator who reads the logs only once a week. */
    private static final Duration EXPIRY_WARNING_PERIOD = Duration.ofDays(14);

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    private static final Duration WARNING_INTERVAL = Duration.ofDays(1);

    private final TlsFiles tls;
    private volatile TlsStores stores;

    @GuardedBy("this")
    private TlsStores.FileSnapshot lastContents;

    @GuardedBy("this")
    private boolean isEvaluated = true;
    /**
     * Stores that were rejected only because their certificate is not valid yet, as when the authority's clock is
     * ahead. They are tried again once it is valid.
     */
    @GuardedBy("this")
    private @Nullable TlsStores notYetValid;

    @GuardedBy("this")
    private Instant nextWarning = Instant.MIN;

    /**
     * Loads the current content of the files.
     *
     * @throws StartFailure if they cannot be opened
     */
    CertificateReloader(TlsFiles tls) {
        this.tls = tls;
        this.lastContents = TlsStores.FileSnapshot.readConsistently(tls);
        this.stores = new TlsStores(lastContents, tls.password().get());
    }

    /** Polls now, and then every second until the actor system terminates. */
    void startPolling(ActorSystem system) {
        poll(Instant.now());
        system.scheduler()
                .scheduleWithFixedDelay(
                        POLL_INTERVAL,
                        POLL_INTERVAL,
                        () -> {
                            poll(Instant.now());
                            CurrentRisks.of(system).report(this, findRisks());
                        },
                        system.dispatchers().lookup(Dispatchers.DefaultBlockingDispatcherId()));
    }

    /** Returns a risk for as long as the files have a content that was rejected. */
    synchronized List<Risk> findRisks() {
        return isEvaluated && !lastContents.equals(stores.fileSnapshot())
                ? List.of(Risk.unacceptable("the files of " + tls.role().prefix() + " have changed but cannot be used,"
                        + " so the previous certificate is still presented, and a removed authority is still trusted"))
                : List.of();
    }

    /** Returns the stores for new connections. */
    TlsStores stores() {
        return stores;
    }

    /** Reads the files, reloads them if they have changed, and warns if the certificate in use expires soon. */
    synchronized void poll(Instant now) {
        TlsStores.FileSnapshot fileSnapshot = TlsStores.FileSnapshot.readConsistently(tls);
        if (!fileSnapshot.equals(lastContents)) {
            lastContents = fileSnapshot;
            isEvaluated = fileSnapshot.equals(stores.fileSnapshot());
            notYetValid = null;
        } else if (!isEvaluated || (notYetValid != null && hasValidityStarted(notYetValid, now))) {
            isEvaluated = true;
            notYetValid = null;
            tryReload(now);
        }
        warnIfExpiring(now);
    }

    @GuardedBy("this")
    private void tryReload(Instant now) {
        try {
            TlsStores candidate = new TlsStores(lastContents, tls.password().get());
            notYetValid = hasValidityStarted(candidate, now) ? null : candidate;
            if (stores.reliesOnPeerTrust() && candidate.reliesOnPeerTrust()) {
                candidate.requireWithinValidityPeriod(now);
            } else {
                candidate.requireUsable(now);
            }
            switchTo(candidate, now);
        } catch (RuntimeException e) { // catch everything, or the scheduler would stop polling
            LOG.warn("Keeping the previous TLS stores, because the new ones cannot be used: {}", e.getMessage());
        }
    }

    @GuardedBy("this")
    private void switchTo(TlsStores candidate, Instant now) {
        TlsStores previous = stores;
        stores = candidate;
        if (!candidate.certificate().equals(previous.certificate())) {
            nextWarning = Instant.MIN;
        }
        LOG.info(
                "Reloaded the TLS stores; new connections use the certificate [{}], serial number "
                        + "[{}], which expires at [{}]",
                candidate.certificate().getSubjectX500Principal(),
                candidate.certificate().getSerialNumber().toString(16),
                candidate.expiry());
        if (tls.role() == TlsRole.NODE
                && now.isBefore(previous.expiry())
                && candidate.findHandshakeFailure(previous).isPresent()) {
            LOG.warn("The new and the previous TLS stores do not trust each other, so this node cannot open "
                    + "new connections to nodes that still have the previous ones; install the new stores on "
                    + "all nodes now");
        }
    }

    @GuardedBy("this")
    private void warnIfExpiring(Instant now) {
        Instant expiry = stores.expiry();
        if (now.isBefore(nextWarning) || now.plus(EXPIRY_WARNING_PERIOD).isBefore(expiry)) {
            return;
        }
        Instant tomorrow = now.plus(WARNING_INTERVAL);
        boolean isExpired = !now.isBefore(expiry);
        nextWarning = isExpired || tomorrow.isBefore(expiry) ? tomorrow : expiry;
        LOG.warn(
                "The certificate in [{}] {} at [{}], after which " + tls.role().peers()
                        + " reject this node; replace the file",
                stores.certificateFile(),
                isExpired ? "expired" : "expires",
                expiry);
    }

    private static boolean hasValidityStarted(TlsStores stores, Instant now) {
        return !now.isBefore(stores.certificate().getNotBefore().toInstant());
    }
}

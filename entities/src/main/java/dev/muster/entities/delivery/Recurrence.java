package dev.muster.entities.delivery;

import dev.muster.membership.wire.Unicode;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.zone.ZoneOffsetTransition;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The schedule of a repeating reminder: a cron expression in a time zone. Immutable.
 *
 * <p>Clock changes, such as daylight saving time, are handled as in cron(8). If the clock skips a job's fixed time, the
 * job fires right after the change. If the clock repeats that time, it fires only the first time. A wildcard job fires
 * whenever the local clock matches.
 *
 * <p>The stored form is a zone and numeric fields, such as {@code Europe/Berlin 0 6 * * 1-5}. Early releases differed from
 * crontab(5) in one rule: when a day field is a star with a step or a list, they fired if either day field matched. Reminders
 * that they stored keep that meaning, so a schedule that needs the crontab(5) rule has a second space after the zone.
 */
public final class Recurrence {
    /** The rarest date, February 29 on a given weekday, can be 40 years away. */
    private static final int SEARCHED_YEARS = 50;

    private static final int MAX_QUOTED_LENGTH = 200;

    private final ZoneId zone;
    private final List<CronExpression> alternatives;

    private Recurrence(ZoneId zone, List<CronExpression> alternatives) {
        this.zone = zone;
        this.alternatives = alternatives;
    }

    /**
     * Parses a user's cron expression.
     *
     * @throws IllegalArgumentException if it is malformed, or matches no time after {@code from}
     */
    public static Recurrence fromCron(String cron, ZoneId zone, Instant from) {
        Recurrence recurrence = new Recurrence(zone, parseCron(cron));
        if (recurrence.findNextAfter(from) == null) {
            // Earlier releases accepted an impossible date if a stepped day of week could match instead.
            recurrence = recurrence.withLegacyDayRule();
            if (recurrence.findNextAfter(from) == null) {
                throw recurrence.neverMatchesException(cron);
            }
        }
        return recurrence;
    }

    /**
     * Parses the stored form, as written by this release or an earlier one.
     *
     * @throws IllegalArgumentException if the text is not in that form
     */
    public static Recurrence fromStoredText(String text) {
        int space = text.indexOf(' ');
        ZoneId zone;
        try {
            zone = ZoneId.of(text.substring(0, Math.max(0, space)));
        } catch (DateTimeException malformed) {
            throw new IllegalArgumentException(quote(text) + " must begin with a time zone", malformed);
        }
        String cron = text.substring(space + 1);
        Recurrence recurrence = new Recurrence(zone, parseCron(cron));
        return cron.startsWith(" ") ? recurrence : recurrence.withLegacyDayRule();
    }

    private static List<CronExpression> parseCron(String cron) {
        try {
            return CronExpression.parseAll(cron);
        } catch (IllegalArgumentException malformed) {
            throw new IllegalArgumentException(
                    quote(cron) + " must be a cron expression with minute, hour, day of month, month and day of week,"
                            + " as in [0 6 * * MON-FRI]: " + malformed.getMessage(),
                    malformed);
        }
    }

    private Recurrence withLegacyDayRule() {
        return new Recurrence(
                zone,
                alternatives.stream().map(CronExpression::withLegacyDayRule).toList());
    }

    /**
     * Returns the first occurrence strictly after a time.
     *
     * @throws IllegalArgumentException if there is none
     */
    public Instant nextAfter(Instant time) {
        Instant next = findNextAfter(time);
        if (next == null) {
            throw neverMatchesException(cronText());
        }
        return next;
    }

    /** Returns the last occurrence up to {@code end}, given the occurrence {@code first} that is not after it. */
    public Instant latestBetween(Instant first, Instant end) {
        Instant latest = first;
        for (Duration back = Duration.ofMinutes(1); end.minus(back).isAfter(latest); back = back.multipliedBy(2)) {
            Instant found = nextAfter(end.minus(back));
            latest = found.isAfter(end) ? latest : found;
        }
        for (Instant next = nextAfter(latest); !next.isAfter(end); next = nextAfter(next)) {
            latest = next;
        }
        return latest;
    }

    private @Nullable Instant findNextAfter(Instant after) {
        int lastYear = after.atZone(zone).getYear() + SEARCHED_YEARS;
        Instant earliest = null;
        for (CronExpression cron : alternatives) {
            Instant next = cron.isAtFixedTime()
                    ? nextFixedTimeMatch(cron, after, lastYear)
                    : nextWildcardMatch(cron, after, lastYear);
            if (next != null && (earliest == null || next.isBefore(earliest))) {
                earliest = next;
            }
        }
        return earliest;
    }

    /**
     * Returns the next occurrence of a job at a fixed time. Each matching local time maps to exactly one instant, even
     * across a clock change.
     */
    private @Nullable Instant nextFixedTimeMatch(CronExpression cron, Instant after, int lastYear) {
        LocalDateTime local = cron.nextMatchAfter(LocalDateTime.ofInstant(after, zone), lastYear);
        while (local != null) {
            ZoneOffsetTransition transition = zone.getRules().getTransition(local);
            Instant time = transition != null && transition.isGap()
                    ? transition.getInstant()
                    : local.atZone(zone).withEarlierOffsetAtOverlap().toInstant();
            if (time.isAfter(after)) {
                return time;
            }
            local = cron.nextMatchAfter(local, lastYear);
        }
        return null;
    }

    /** Returns the next occurrence of a wildcard job by searching each period with a constant UTC offset in turn. */
    private @Nullable Instant nextWildcardMatch(CronExpression cron, Instant after, int lastYear) {
        ZoneOffset offset = zone.getRules().getOffset(after);
        ZoneOffsetTransition transition = zone.getRules().nextTransition(after);
        LocalDateTime local = cron.nextMatchAfter(LocalDateTime.ofInstant(after, offset), lastYear);
        while (local != null && transition != null && !local.isBefore(transition.getDateTimeBefore())) {
            offset = transition.getOffsetAfter();
            local = cron.nextMatchAfter(transition.getDateTimeAfter().minusNanos(1), lastYear);
            transition = zone.getRules().nextTransition(transition.getInstant());
        }
        return local == null ? null : local.toInstant(offset);
    }

    /** Returns the stored form, which is one line. */
    public String toStoredText() {
        boolean needsMarker = !alternatives.equals(withLegacyDayRule().alternatives);
        return zone.getId() + (needsMarker ? "  " : " ") + cronText();
    }

    private String cronText() {
        return alternatives.stream().map(CronExpression::toText).collect(Collectors.joining(" || "));
    }

    private IllegalArgumentException neverMatchesException(String cron) {
        return new IllegalArgumentException("the cron expression " + quote(cron) + " never matches a time in ["
                + zone.getId() + "]; check that its day exists in its month");
    }

    private static String quote(String text) {
        return "[" + Unicode.abbreviate(text, MAX_QUOTED_LENGTH) + "]";
    }
}

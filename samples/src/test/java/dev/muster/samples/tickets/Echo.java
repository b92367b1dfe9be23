package dev.muster.samples.tickets;

import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Currency;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** Returns what it gets, for every kind of value that the HTTP API supports. */
public final class Echo extends Entity<Echo> {
    public sealed interface Tree permits Leaf, Branch, Color {}

    public record Leaf(int weight) implements Tree {}

    public record Branch(List<Tree> children) implements Tree {}

    public enum Color implements Tree {
        RED,
        GREEN
    }

    public record Box<T>(T content) {}

    @Wire("大小")
    public record Size(@Wire("größe") int size) {}

    @Wire("leaf")
    public record Other(String content) {}

    public record Values(
            Optional<Boolean> flag,
            Optional<Byte> int8,
            Optional<Short> int16,
            Optional<Integer> int32,
            Optional<Long> int64,
            Optional<BigInteger> bigInteger,
            Optional<Float> float32,
            Optional<Double> float64,
            Optional<BigDecimal> decimal,
            Optional<Character> character,
            Optional<String> text,
            Optional<UUID> uuid,
            Optional<byte[]> bytes,
            Optional<Instant> instant,
            Optional<Duration> duration,
            Optional<LocalDate> date,
            Optional<LocalDateTime> dateTime,
            Optional<LocalTime> time,
            Optional<OffsetDateTime> offsetDateTime,
            Optional<OffsetTime> offsetTime,
            Optional<ZonedDateTime> zonedDateTime,
            Optional<Year> year,
            Optional<YearMonth> yearMonth,
            Optional<MonthDay> monthDay,
            Optional<Period> period,
            Optional<ZoneId> zoneId,
            Optional<ZoneOffset> zoneOffset,
            Optional<URI> uri,
            Optional<Currency> currency,
            Optional<Locale> locale,
            Optional<Color> color,
            Optional<List<Long>> list,
            Optional<List<Optional<Long>>> sparseList,
            Optional<Set<Color>> set,
            Optional<Set<LocalDate>> dates,
            Optional<Map<LocalDate, Long>> byDate,
            Optional<Map<String, Optional<Long>>> byText,
            Optional<Map<Integer, Long>> byInt,
            Optional<Map<Color, Long>> byColor,
            Optional<Map<UUID, Long>> byUuid,
            Optional<Tree> tree,
            Optional<Leaf> leaf,
            Optional<Box<Integer>> intBox,
            Optional<Box<String>> textBox,
            Optional<Size> size,
            Optional<Other> clash) {}

    public record Send(Values values) implements Request<Echo, Values> {}

    public record Invert(double number) implements Request<Echo, Double> {}

    public Echo() {
        on(Send.class, send -> reply(send.values()));
        on(Invert.class, invert -> reply(1 / invert.number()));
    }
}

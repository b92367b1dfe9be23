package dev.muster.entityapi.json;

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
import java.util.Collection;
import java.util.Currency;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A protocol with every supported type. The reply to each request is its one component. */
@SuppressWarnings("ArrayRecordComponent") // Arrays are among the supported types.
final class Everything extends Entity<Everything> {
    static final List<Class<?>> REQUESTS = List.of(
            OfScalars.class,
            OfTexts.class,
            OfArrays.class,
            OfContainers.class,
            OfKeys.class,
            OfOptionals.class,
            OfShape.class,
            OfShapes.class,
            OfMaybeShape.class,
            OfResult.class,
            OfShapeResult.class,
            OfTree.class,
            OfLong.class,
            OfId.class);

    record OfScalars(Scalars value) implements Request<Everything, Scalars> {}

    record OfTexts(Texts value) implements Request<Everything, Texts> {}

    record OfArrays(ArrayTypes value) implements Request<Everything, ArrayTypes> {}

    record OfContainers(Containers value) implements Request<Everything, Containers> {}

    record OfKeys(Keys value) implements Request<Everything, Keys> {}

    record OfOptionals(Optionals value) implements Request<Everything, Optionals> {}

    record OfShape(Shape value) implements Request<Everything, Shape> {}

    record OfShapes(List<Shape> value) implements Request<Everything, List<Shape>> {}

    record OfMaybeShape(Optional<Shape> value) implements Request<Everything, Optional<Shape>> {}

    record OfShapeResult(Result<Shape> value) implements Request<Everything, Result<Shape>> {}

    record OfResult(Result<Box<UUID>> value) implements Request<Everything, Result<Box<UUID>>> {}

    record OfTree(Tree value) implements Request<Everything, Tree> {}

    record OfLong(long value) implements Request<Everything, Long> {}

    record OfId(UUID value) implements Request<Everything, UUID> {}

    record Scalars(
            boolean flag,
            byte tiny,
            short small,
            int medium,
            long large,
            float single,
            double twice,
            char letter,
            Boolean boxedFlag,
            Byte boxedTiny,
            Short boxedSmall,
            Integer boxedMedium,
            Long boxedLarge,
            Float boxedSingle,
            Double boxedTwice,
            Character boxedLetter,
            @Wire("text") String string,
            BigInteger huge,
            BigDecimal exact,
            UUID id,
            Color color) {}

    record Texts(
            Instant instant,
            Duration duration,
            LocalDate date,
            LocalDateTime dateTime,
            LocalTime time,
            OffsetDateTime offsetDateTime,
            OffsetTime offsetTime,
            ZonedDateTime zoned,
            Year year,
            YearMonth yearMonth,
            MonthDay monthDay,
            Period period,
            ZoneId zone,
            ZoneOffset offset,
            URI uri,
            Currency currency,
            Locale locale) {}

    record ArrayTypes(
            byte[] bytes,
            char[] chars,
            boolean[] flags,
            short[] shorts,
            int[] ints,
            long[] longs,
            float[] floats,
            double[] doubles,
            Byte[] boxedBytes,
            String[] strings,
            int[][] matrix,
            byte[][] blobs,
            Shape[] shapes) {}

    record Containers(
            List<List<Long>> lists,
            Collection<UUID> ids,
            Set<Box<String>> boxes,
            SortedSet<BigInteger> sorted,
            Set<Color> colors,
            Map<String, Shape> shapes,
            SortedMap<String, List<BigDecimal>> prices) {}

    record Keys(
            Map<Integer, Boolean> ints,
            Map<Long, Boolean> longs,
            Map<UUID, Boolean> ids,
            Map<Color, Boolean> colors,
            SortedMap<Instant, Boolean> instants,
            Map<OffsetDateTime, Boolean> times,
            Map<Locale, Boolean> locales,
            Map<URI, Boolean> uris,
            Map<Period, Boolean> periods) {}

    record Optionals(
            Optional<String> text,
            OptionalInt medium,
            OptionalLong large,
            OptionalDouble twice,
            Optional<List<Shape>> shapes,
            List<Optional<UUID>> ids,
            Map<String, Optional<Long>> counts,
            @Nullable Instant nullable,
            List<@Nullable String> elements,
            Box<@Nullable Integer> nullableBox,
            Box<Integer> box) {}

    enum Color {
        RED,
        GREEN {
            @Override
            public String toString() {
                return "green";
            }
        }
    }

    sealed interface Shape {}

    record Dot() implements Shape {}

    @Wire("Round")
    record Circle(@Wire("r") BigDecimal radius, UUID value) implements Shape {}

    enum Preset implements Shape {
        STAR,
        HEART
    }

    sealed interface Composite extends Shape {}

    record Group(List<Shape> members) implements Composite {}

    record Framed(Composite content, Dot corner) implements Composite {}

    record Box<T>(T content) {}

    sealed interface Result<T> {}

    record Found<T>(T value) implements Result<T> {}

    record Missing<T>(String reason) implements Result<T> {}

    record Tree(String name, List<Tree> children, Optional<Tree> next) {}
}

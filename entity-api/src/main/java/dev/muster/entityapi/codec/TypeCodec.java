package dev.muster.entityapi.codec;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.exc.InputCoercionException;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import dev.muster.entityapi.classfile.RecordCode;
import dev.muster.entityapi.codec.CollectionNotes.Scope;
import dev.muster.entityapi.codec.ReadBackComparison.Difference;
import dev.muster.entityapi.codec.RecordDeserializer.Mode;
import dev.muster.entityapi.schema.UnreadComponent;
import dev.muster.entityapi.schema.ValueShape;
import dev.muster.sharding.UnserializableMessage;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.net.URI;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the values of one type in the format of {@link WireCodec}. Instances should be reused, because
 * Jackson introspects the type on first use and the result is cached. Thread safe; threads that race on first use
 * repeat that work.
 *
 * <p>A value that exceeds a limit of the parser is rejected before it is sent or stored. {@link #encodeForStorage} also
 * rejects one that would not be read back whole. Every encoding does so for a type with beans, because a handler would
 * otherwise store a request that a getter or a setter has already changed.
 */
public final class TypeCodec {
    /** A value up to this size cannot contain a key, string or number that exceeds the limits of the parser. */
    private static final int MAX_UNVERIFIED_BYTES = 256;

    private final JavaType type;
    private final String description;
    private final boolean isState;
    private volatile @Nullable ObjectWriter writer;
    private volatile @Nullable ObjectReader reader;
    private final Map<Mode, ObjectReader> readersByMode = new ConcurrentHashMap<>();
    private volatile @Nullable ObjectWriter markingWriter;
    private volatile @Nullable ObjectWriter sharingWriter;
    private volatile @Nullable ObjectWriter storingWriter;
    private volatile @Nullable Boolean hasBeans;
    private volatile @Nullable Boolean hasMessages;
    private volatile @Nullable Boolean hasSortedParts;
    private volatile @Nullable PlainValues plainValues;
    private volatile @Nullable PlainDecoder plainDecoder;
    private volatile @Nullable PlainDecoder modifiableDecoder;

    /** Creates a codec; {@code description} identifies its values in error messages. */
    TypeCodec(JavaType type, String description) {
        this(type, description, false);
    }

    private TypeCodec(JavaType type, String description, boolean isState) {
        this.type = type;
        this.description = description;
        this.isState = isState;
    }

    /** Creates a codec for a type that {@link WireCodec#versionedTypeName} accepts. */
    public static TypeCodec of(Class<?> type) {
        return new TypeCodec(WireCodec.typeFactory().constructType(type), type.getSimpleName());
    }

    /** Creates a codec for a generic type; {@code description} identifies its values in error messages. */
    public static TypeCodec of(JavaType type, String description) {
        return new TypeCodec(type, description);
    }

    /** Creates a codec for the state of an entity, whose unmodifiable collections are decoded as such. */
    public static TypeCodec ofState(JavaType type, String description) {
        return new TypeCodec(type, description, true);
    }

    /**
     * Builds the shape of the values.
     *
     * @throws IllegalArgumentException if the type cannot be serialized
     */
    public ValueShape buildShape() {
        return ShapeBuilder.shapeOf(type, description);
    }

    /** Describes the type and the types that it contains. Fails like {@link #buildShape}. */
    public String describeSchema() {
        SchemaDescriber describer = new SchemaDescriber("");
        return describer.describe(type, description) + "\n" + String.join("\n", describer.comparableLines());
    }

    /** Returns whether a value can be changed in place, as one with a collection can. */
    public boolean isMutable() {
        return !SchemaDescriber.isDeeplyImmutable(type);
    }

    public JavaType type() {
        return type;
    }

    /**
     * Encodes a value.
     *
     * @throws UnserializableMessage if the value exceeds a limit or contains something that cannot be encoded
     */
    public Cbor encode(@Nullable Object value) {
        return encodeChecked(writer(), value);
    }

    /** Encodes a value that is known to be read back whole. */
    public Cbor encodeReadable(@Nullable Object value) {
        return encode(writer(), value, Integer.MAX_VALUE);
    }

    /** Encodes a request with its {@link PresenceMarks}, for a reader that does not know the writer's schema. */
    public Cbor encodeWithMarks(Object request) {
        Cbor encoded = encodeChecked(markingWriter(), request);
        return hasMessages() ? withHeader(true, encoded) : encoded;
    }

    /** Encodes the value of a cell, a register or a topic for {@link #decodeWhole}. No contract has its schema. */
    public Cbor encodeShared(Object value) {
        return withHeader(true, encodeChecked(sharingWriter(), value));
    }

    /**
     * Encodes a reply.
     *
     * @param isMarked whether its reader needs the marks and notes that show which components it may ignore
     * @param isStored whether it must be read back whole
     */
    public Cbor encodeReply(@Nullable Object reply, boolean isMarked, boolean isStored) {
        ObjectWriter objectWriter = isMarked ? sharingWriter() : writer();
        return isStored ? encodeWhole(objectWriter, reply) : encodeChecked(objectWriter, reply);
    }

    /** Encodes the element of a replicated set for {@link #decodeWhole}, with the {@link CanonicalEncoding}. */
    public Cbor encodeElement(Object value) {
        CanonicalEncoding.Element element = CanonicalEncoding.encodeElement(this, value);
        return withHeader(element.hasNotes(), element.cbor());
    }

    private Cbor encodeChecked(ObjectWriter objectWriter, @Nullable Object value) {
        return hasBeans()
                ? encodeWhole(objectWriter, value)
                : requireSameOrder(value, encode(objectWriter, value, MAX_UNVERIFIED_BYTES));
    }

    private Cbor withHeader(boolean isMarked, Cbor encoded) {
        return WriterHeader.prepend(
                isMarked, hasMessages() ? read("", encoded).findUnknownFields() : List.of(), encoded);
    }

    private boolean hasMessages() {
        Boolean cached = hasMessages;
        if (cached == null) {
            cached = SchemaDescriber.contains(
                    type, part -> Converters.find(part) instanceof ProtobufConverter, new HashSet<>());
            hasMessages = cached;
        }
        return cached;
    }

    /**
     * Encodes a value that is going to be stored.
     *
     * @throws UnserializableMessage if {@link #encode} would, or if decoding would fail or lose data
     */
    public Cbor encodeForStorage(@Nullable Object value) {
        return encodeWhole(storingWriter(), value);
    }

    private Cbor encodeWhole(ObjectWriter objectWriter, @Nullable Object value) {
        Cbor encoded = encode(objectWriter, value, Integer.MAX_VALUE);
        if (!isPlain(value)) {
            // Decoding applies the limits of the parser.
            return requireSameOrder(value, requireReadBackWhole(value, encoded));
        }
        assert isReadBackWhole(value, encoded) : description + " was wrongly taken for a plain value";
        return encoded;
    }

    boolean isPlain(@Nullable Object value) {
        PlainValues cached = plainValues;
        if (cached == null) {
            cached = new PlainValues(type);
            plainValues = cached;
        }
        return cached.contains(value);
    }

    /** With assertions, this makes the full check the oracle for every plain value that a test stores. */
    private boolean isReadBackWhole(@Nullable Object value, Cbor encoded) {
        try {
            return findLoss(value, decode(reader(), encoded)).isEmpty();
        } catch (UnserializableMessage unreadable) {
            return false;
        }
    }

    boolean hasBeans() {
        Boolean cached = hasBeans;
        if (cached == null) {
            cached = SchemaDescriber.containsBean(type);
            hasBeans = cached;
        }
        return cached;
    }

    private Cbor requireReadBackWhole(@Nullable Object value, Cbor encoded) {
        Optional<Difference> loss;
        try {
            loss = findLoss(value, decode(reader(), encoded));
        } catch (RuntimeException unreadable) {
            if (unreadable.getCause() instanceof StreamConstraintsException overLimit) {
                throw new UnserializableMessage(description + " cannot be encoded: " + messageOf(overLimit), overLimit);
            }
            throw new UnserializableMessage(
                    description + " cannot be decoded once it is stored: " + DecodeFailures.describe(unreadable),
                    unreadable);
        }
        if (loss.isPresent()) {
            Component lost = loss.get().component();
            if (lost != null && loss.get().isField()) {
                throw new UnserializableMessage(
                        description + " cannot be encoded: the field " + lost.name() + " of " + lost.ownerName()
                                + " would be lost; its getter must return all of its value, and its type must be supported"
                                + " or have a conversion. A reference to a parent must be assigned by the parent's setter");
            }
            throw new UnserializableMessage(description + " would not be read back whole: "
                    + (lost == null ? "it" : "the component " + lost.name() + " of " + lost.ownerName())
                    + " changes. If a constructor" + (hasBeans() ? " or a setter" : "")
                    + " changes or reorders it each time, move that to a factory method. If it has a set"
                    + " or a map whose entries equals or compareTo does not distinguish, change that method or use a"
                    + " List");
        }
        return encoded;
    }

    private Optional<Difference> findLoss(@Nullable Object value, @Nullable Object copy) {
        return ReadBackComparison.findDifference(value, copy, false, hasBeans());
    }

    /** A reader would get a sorted collection in its natural order. */
    private Cbor requireSameOrder(@Nullable Object value, Cbor encoded) {
        Boolean cached = hasSortedParts;
        if (cached == null) {
            cached = SchemaDescriber.contains(
                    type,
                    part -> part.isTypeOrSubTypeOf(SortedSet.class) || part.isTypeOrSubTypeOf(SortedMap.class),
                    new HashSet<>());
            hasSortedParts = cached;
        }
        if (cached && value != null) {
            new StateStructure(value, StateStructure.Use.MESSAGE)
                    .findLoss(() -> Objects.requireNonNull(decode(encoded)))
                    .ifPresent(loss -> {
                        throw new UnserializableMessage(description + " would not be read back whole: " + loss);
                    });
        }
        return encoded;
    }

    private Cbor encode(ObjectWriter objectWriter, @Nullable Object value, int maxUnverifiedBytes) {
        try {
            byte[] bytes = hasBeans()
                    ? FieldPlacements.encode(objectWriter, reader(), GenericRoot.wrap(type, value))
                    : CborEncoder.encode(objectWriter, GenericRoot.wrap(type, value));
            if (bytes.length > WireCodec.MAX_VALUE_BYTES) {
                throw WireCodec.tooLarge(description + " cannot be encoded: it has " + bytes.length
                        + " bytes, more than the " + WireCodec.MAX_VALUE_BYTES
                        + " that can be sent (muster.largest-message) or stored");
            }
            if (bytes.length > maxUnverifiedBytes && !isPlain(value)) {
                readAllTokens(bytes);
            }
            return new Cbor(bytes);
        } catch (IOException failure) {
            String reason = String.valueOf(messageOf(failure));
            String hint = hasBeans() && reason.contains("nesting depth")
                    ? ". If a bean refers back to its parent, as with @JsonBackReference, add @JsonIgnore to that"
                            + " field, and assign it in the setter of a property of the parent that Jackson does not ignore"
                    : "";
            throw new UnserializableMessage(description + " cannot be encoded: " + reason + hint, failure);
        }
    }

    /**
     * Decodes a value that the rules for releases do not cover, and ignores components that this release does not
     * have. Returns null if the bytes encode null.
     *
     * @throws UnserializableMessage if the bytes are not a value of this type
     */
    public @Nullable Object decode(Cbor encoded) {
        Object value = tryDecodePlain(encoded);
        return value == PlainDecoder.UNDECODED ? decode(reader(), encoded) : value;
    }

    /**
     * Is like {@link #decode}, but ignores only what is empty, expendable or dropped, and the Protobuf fields that the
     * writer did not know either.
     *
     * @throws ReleaseMismatchException if anything else would be lost
     */
    public @Nullable Object decodeWhole(Cbor encoded, Origin origin) {
        WriterHeader header = WriterHeader.of(encoded);
        // The canonical encoding omits the empty components.
        boolean isCanonical = origin == Origin.SET || (origin == Origin.REGISTER && !header.isMarked());
        Decoded decoded = isCanonical ? read(readerFor(Mode.CANONICAL), "", encoded) : read("", encoded);
        Optional<String> loss = decoded.findIgnored(ignored -> (isCanonical || ignored.hasValue())
                        && !WireNames.droppedComponentsOf(ignored.owner())
                                .contains(ignored.component().name()))
                .or(() -> header.isMarked() || origin == Origin.SET
                        ? findWritersField(decoded, header)
                        : Optional.empty())
                .map(unread -> "another release has stored a value in the component " + unread.name() + " of "
                        + unread.recordName() + ", which this release lacks; retry on that release, or "
                        + unread.dropRemedy())
                .or(decoded::change);
        if (loss.isPresent()) {
            throw new ReleaseMismatchException(loss.get());
        }
        return decoded.valueEvenIfPartial();
    }

    /** Where a value for {@link #decodeWhole} comes from, which determines how 439c92586 has encoded it. */
    public enum Origin {
        CELL_OR_TOPIC,
        REGISTER,
        SET
    }

    /** Returns a Protobuf field or constant that the writer knew, and this release neither has nor reserves. */
    private static Optional<UnreadComponent> findWritersField(Decoded decoded, WriterHeader header) {
        return decoded.findUnknownFields().stream()
                .filter(field -> !header.isForeign(field))
                .findFirst();
    }

    /** Returns the classes of the records, beans and Kotlin classes that a value can contain, at any depth. */
    public Set<Class<?>> findRecordClasses() {
        return findClasses().stream().filter(Component::isRecordLike).collect(Collectors.toSet());
    }

    /** Returns the declared classes of a value and of its parts, except for enums. */
    public Set<Class<?>> findClasses() {
        Set<JavaType> parts = new HashSet<>();
        SchemaDescriber.contains(type, part -> false, parts);
        return parts.stream().<Class<?>>map(JavaType::getRawClass).collect(Collectors.toSet());
    }

    /** Returns whether equal values can differ in their {@link CanonicalEncoding}. */
    public boolean hasOwnEquality() {
        return SchemaDescriber.contains(type, TypeCodec::hasOwnEquality, new HashSet<>());
    }

    /**
     * Creates a test of whether a set may have an element that another release has encoded otherwise than this one
     * would. The greatest element suffices, because a {@link WriterHeader} sorts after all records and collections.
     */
    public Predicate<byte[]> createAliasTest() {
        boolean mayAdjust = SchemaDescriber.contains(type, part -> mayAdjust(part.getRawClass()), new HashSet<>());
        return greatest -> mayAdjust || WriterHeader.of(new Cbor(greatest)).isMarked();
    }

    /** Returns whether decoding may fill in, change or ignore a component. */
    private static boolean mayAdjust(Class<?> raw) {
        if (!WireNames.droppedComponentsOf(raw).isEmpty() || hasExpendable(raw)) {
            return true;
        } else if (raw.isRecord()) {
            return !RecordCode.keepsArguments(raw);
        }
        return BeanClass.isBean(raw)
                || (Component.isRecordLike(raw)
                        && IntStream.range(0, Component.listOf(raw).size())
                                .anyMatch(RecordLikeClass.of(raw)::hasDefault));
    }

    private static boolean hasExpendable(Class<?> raw) {
        return !WireNames.expendableComponentsOf(raw).isEmpty();
    }

    /** A URI ignores the case of some parts. The {@code equals} that the compiler gives a record is final. */
    private static boolean hasOwnEquality(JavaType part) {
        Class<?> raw = part.getRawClass();
        return raw == URI.class
                || Converters.find(part) != null
                || ((raw.isRecord() || BeanClass.isBean(raw))
                        && Stream.of(raw.getMethods())
                                .anyMatch(method -> method.getName().equals("equals")
                                        && method.getDeclaringClass() != Object.class
                                        && !(raw.isRecord() && Modifier.isFinal(method.getModifiers()))));
    }

    /** See {@link PlainDecoder#tryDecode}. */
    @Nullable
    Object tryDecodePlain(Cbor encoded) {
        PlainDecoder cached = plainDecoder;
        if (cached == null) {
            cached = new PlainDecoder(type, true);
            plainDecoder = cached;
        }
        Object value = cached.tryDecode(encoded);
        assert value == PlainDecoder.UNDECODED || isDecodedAlikeByJackson(value, encoded)
                : description + " was wrongly decoded as a plain value";
        return value;
    }

    /** With assertions, this makes Jackson the oracle for every plain value that a test decodes. */
    private boolean isDecodedAlikeByJackson(@Nullable Object value, Cbor encoded) {
        try {
            Decoded full = read(reader(), "", encoded);
            return full.ignored().isEmpty()
                    && full.absent().isEmpty()
                    && full.change().isEmpty()
                    && Arrays.equals(encodeToCompare(value), encodeToCompare(full.valueEvenIfPartial()));
        } catch (UnserializableMessage unreadable) {
            return false;
        }
    }

    /**
     * Returns no bytes for a value that can be decoded but not encoded. A record's {@code equals} is no alternative: it
     * compares arrays by identity, and on JDK 17 it keeps the record's class loader alive.
     */
    private byte[] encodeToCompare(@Nullable Object value) {
        try {
            return writer().writeValueAsBytes(value);
        } catch (JsonProcessingException unwritable) {
            return Cbor.EMPTY.bytes();
        }
    }

    /** Is like {@link #decode} for the input of an outside caller, which the setters of a bean may refuse or change. */
    public @Nullable Object decodeInput(Cbor encoded) {
        return decode(readerFor(Mode.INPUT), encoded);
    }

    /** Is like {@link #decode} for the {@link CanonicalEncoding}, in which a missing collection is null. */
    public @Nullable Object decodeCanonical(Cbor encoded) {
        return decode(readerFor(Mode.CANONICAL), encoded);
    }

    /** Is like {@link #decode} for what was sent to an outside caller, which the setters of a bean must not change. */
    public @Nullable Object decodeOutput(Cbor encoded) {
        return decode(readerFor(Mode.OUTPUT), encoded);
    }

    /** Returns whether two values are encoded alike, whatever the classes of their collections. */
    public boolean haveSameEncoding(Object first, Object second) {
        ObjectWriter plain = writer().withAttribute(Scope.class, Scope.NONE);
        return encode(plain, first, Integer.MAX_VALUE).equals(encode(plain, second, Integer.MAX_VALUE));
    }

    /** Returns whether a value equals the one that the bytes encode, whatever the order of its sets and maps. */
    public boolean encodesTo(Object value, Cbor encoded) {
        return CanonicalEncoding.encode(this, value)
                .equals(CanonicalEncoding.encode(this, Objects.requireNonNull(decode(encoded))));
    }

    /**
     * Decodes a value that another release may have written.
     *
     * @throws UnserializableMessage if the bytes are not a value of this type
     */
    public Decoded read(String storedName, Cbor encoded) {
        Object value = tryDecodePlain(encoded);
        return value == PlainDecoder.UNDECODED
                ? read(reader(), storedName, encoded)
                : new Decoded(storedName).withValue(value);
    }

    /** Is like {@link #read}, but all collections are modifiable. */
    public Decoded readModifiable(String storedName, Cbor encoded) {
        PlainDecoder cached = modifiableDecoder;
        if (cached == null) {
            cached = new PlainDecoder(type, false);
            modifiableDecoder = cached;
        }
        Object value = cached.tryDecode(encoded);
        return value == PlainDecoder.UNDECODED
                ? read(reader().withAttribute(Scope.class, Scope.MESSAGE), storedName, encoded)
                : new Decoded(storedName).withValue(value);
    }

    /** Decodes a value with the {@link ChangeDetector}. A failure is reported as a change. */
    public Decoded readExactly(String storedName, Cbor encoded) {
        try {
            return read(ChangeDetector.readerFor(type).withAttribute(Mode.class, Mode.EXACT), storedName, encoded);
        } catch (UnserializableMessage unreadable) {
            Decoded failed = new Decoded(storedName);
            failed.addChange(DecodeFailures.describe(unreadable));
            return failed;
        }
    }

    /** Returns whether this type can hold a value that was stored as another type. */
    public boolean canHold(JsonNode value) {
        return (value.isTextual() || !type.hasRawClass(String.class))
                && readExactly("", WireCodec.encodeTree(value)).change().isEmpty();
    }

    private Decoded read(ObjectReader objectReader, String storedName, Cbor encoded) {
        Decoded decoded = new Decoded(storedName);
        return decoded.withValue(decode(objectReader.withAttribute(Decoded.class, decoded), encoded));
    }

    /**
     * Decodes a value without dropping any data, which is required for requests.
     *
     * @throws ReleaseMismatchException if the value is well formed but contains something that this release does not
     *     have
     */
    @Nullable
    public Object decodeStrict(Cbor encoded) {
        Object plain = tryDecodePlain(encoded);
        if (plain != PlainDecoder.UNDECODED) {
            return plain;
        }
        Decoded decoded;
        try {
            decoded = read(reader(), "", encoded);
        } catch (UnserializableMessage unreadable) {
            if (isSchemaMismatch(unreadable.getCause())) {
                throw new ReleaseMismatchException(String.valueOf(unreadable.getMessage()), unreadable);
            }
            throw unreadable;
        }
        Optional<String> loss = decoded.findIgnored(Decoded.Ignored::hasValue)
                .map(lost -> lost.recordName() + " has no component [" + lost.name() + "], which has a value")
                .or(decoded::change);
        if (loss.isEmpty()
                && decoded.findIgnored(Decoded.Ignored::isEmptyCollection).isPresent()) {
            // Two elements of a set become one if they differ only in that the other has null there.
            loss = readExactly("", encoded).change();
        }
        if (loss.isEmpty() && hasMessages()) {
            WriterHeader header = WriterHeader.of(encoded);
            loss = findWritersField(decoded, header)
                    .filter(field -> header.isMarked())
                    .map(field -> "it has a value in " + field.name() + " of " + field.recordName()
                            + ", which only another release reads");
        }
        if (loss.isPresent()) {
            throw new ReleaseMismatchException(description + " cannot be decoded: " + loss.get());
        }
        return decoded.valueEvenIfPartial();
    }

    private @Nullable Object decode(ObjectReader objectReader, Cbor encoded) {
        Object scope = objectReader.getAttributes().getAttribute(Scope.class);
        try {
            return CollectionNotes.restoreTagged(objectReader.readValue(encoded.bytes()), type, encoded.bytes(), scope);
        } catch (IOException failure) {
            if (failure.getCause() instanceof UnsupportedOperationException && scope == null) {
                // A constructor or a setter may change its argument before it makes an unmodifiable copy.
                return decode(objectReader.withAttribute(Scope.class, Scope.MESSAGE), encoded);
            }
            throw new UnserializableMessage(description + " cannot be decoded: " + messageOf(failure), failure);
        }
    }

    /**
     * Returns whether the bytes were well formed but did not match the type: an unknown enum constant, sealed subtype
     * or type, or a number that is too large.
     */
    private static boolean isSchemaMismatch(@Nullable Throwable failure) {
        return failure instanceof MismatchedInputException
                || failure instanceof InputCoercionException
                || (failure instanceof JsonMappingException && failure.getCause() instanceof InputCoercionException);
    }

    private static @Nullable String messageOf(IOException failure) {
        return failure instanceof JsonProcessingException cached ? cached.getOriginalMessage() : failure.getMessage();
    }

    /**
     * Enforces the limits of the parser, because Jackson's writer limits only the nesting depth. Strings are skipped,
     * since the size of the value bounds them, and reading one would take three times its size.
     */
    private static void readAllTokens(byte[] bytes) throws IOException {
        try (JsonParser in = WireCodec.MAPPER.createParser(bytes)) {
            for (JsonToken token = in.nextToken(); token != null; token = in.nextToken()) {
                if (token.isNumeric()) {
                    in.getNumberValue();
                }
            }
        }
    }

    private ObjectWriter writer() {
        ObjectWriter cached = writer;
        if (cached == null) {
            cached = Mappers.of(type).wire().writerFor(GenericRoot.declaredType(type));
            cached = isState ? cached.withAttribute(Scope.class, Scope.STATE) : cached;
            writer = cached;
        }
        return cached;
    }

    private ObjectWriter markingWriter() {
        ObjectWriter cached = markingWriter;
        if (cached == null) {
            cached = PresenceMarks.writerFor(type);
            markingWriter = cached;
        }
        return cached;
    }

    private ObjectWriter sharingWriter() {
        ObjectWriter cached = sharingWriter;
        if (cached == null) {
            cached = PresenceMarks.forSharedValues(markingWriter());
            sharingWriter = cached;
        }
        return cached;
    }

    private ObjectWriter storingWriter() {
        ObjectWriter cached = storingWriter;
        if (cached == null) {
            cached = UnrecognizedConstants.refusing(writer());
            storingWriter = cached;
        }
        return cached;
    }

    private ObjectReader readerFor(Mode mode) {
        ObjectReader cached = readersByMode.get(mode);
        return cached == null
                ? readersByMode.computeIfAbsent(mode, first -> reader().withAttribute(Mode.class, mode))
                : cached;
    }

    private ObjectReader reader() {
        ObjectReader cached = reader;
        if (cached == null) {
            cached = Mappers.of(type).wire().readerFor(type);
            reader = cached;
        }
        return cached;
    }
}

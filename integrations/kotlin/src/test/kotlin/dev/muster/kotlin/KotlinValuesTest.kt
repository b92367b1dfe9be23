package dev.muster.kotlin

import dev.muster.crdt.Element
import dev.muster.sharding.UnserializableMessage
import dev.muster.sharding.Wire
import dev.muster.sharding.bridge.ValueCodec
import java.time.Instant
import java.util.Optional
import org.assertj.core.api.Assertions.assertThat
import org.assertj.core.api.Assertions.assertThatIllegalArgumentException
import org.assertj.core.api.Assertions.assertThatThrownBy
import org.junit.jupiter.api.Test

private inline fun <reified T : Any> encode(value: T): ByteArray = ValueCodec(T::class.java).encode(value)

private inline fun <reified T : Any> decode(bytes: ByteArray): T = ValueCodec(T::class.java).decode(bytes)

private inline fun <reified T : Any> assertRoundTrip(value: T) {
    assertThat(decode<T>(encode(value))).isEqualTo(value)
}

private fun assertRefused(type: Class<*>, vararg words: String) {
    assertThatIllegalArgumentException().isThrownBy { ValueCodec(type) }.withMessageContainingAll(*words)
}

class KotlinValuesTest {
    enum class Size {
        SMALL,
        LARGE {
            override fun toString() = "large"
        },
    }

    sealed interface Shape {
        data object Dot : Shape

        object Blank : Shape

        sealed class Polygon(open val name: String) : Shape

        data class Square(override val name: String, val side: Int) : Polygon(name)

        data class Group(val members: List<Shape>) : Shape
    }

    data class Drawing(
        val shapes: List<Shape>,
        val byName: Map<String, Shape.Polygon>,
        val sizes: Set<Size>,
        val corner: Pair<Int, String?>,
        val focus: Shape?,
        val caption: Optional<String>,
    )

    @Test
    fun sealed_hierarchies_collections_and_generics_survive_a_round_trip() {
        val square = Shape.Square("a", 2)
        val shapes = listOf(Shape.Dot, Shape.Blank, Shape.Group(listOf(square)))

        assertRoundTrip(Drawing(shapes, mapOf("a" to square), Size.entries.toSet(), 1 to null, square, Optional.of("c")))
        assertRoundTrip(Drawing(emptyList(), emptyMap(), emptySet(), 1 to "x", null, Optional.empty()))
        assertRoundTrip<Shape>(Shape.Blank)
    }

    data class Wrapped(val pair: Pair<Unit, Optional<String>>)

    @Test
    fun unit_and_an_empty_optional_survive_as_type_arguments() {
        assertRoundTrip(Wrapped(Unit to Optional.empty()))
    }

    data class Plain(val isOpen: Boolean, private val secret: String, val xAxis: Int?, val sizes: List<Size>) {
        constructor() : this(false, "", null, listOf())

        val doubled: Int
            get() = error("a getter was called")

        val label: String by lazy { secret.uppercase() }

        @Transient val cache = mutableMapOf<String, String>()

        companion object {
            val NONE = Plain()
        }
    }

    @JvmRecord data class AsRecord(val isOpen: Boolean, val secret: String, val xAxis: Int?, val sizes: List<Size>)

    @Test
    fun a_data_class_has_the_bytes_of_a_record_with_its_constructor_properties() {
        val plain = Plain(true, "s", 3, listOf(Size.LARGE))

        assertThat(encode(plain)).isEqualTo(encode(AsRecord(true, "s", 3, listOf(Size.LARGE))))
        assertRoundTrip(plain)
    }

    data class Before(val mail: String, val note: String?)

    data class After(val mail: String, val note: String = "none", val tries: Int = mail.length, val phone: String?)

    data class NullableWithDefault(val mail: String, val note: String? = "none")

    data class Required(val mail: String, val age: Int)

    @Test
    fun a_missing_property_takes_its_default_or_null() {
        assertThat(decode<After>(encode(Before("a@b", null)))).isEqualTo(After("a@b", "none", 3, null))
    }

    @Test
    fun a_stored_null_stays_null_in_a_nullable_property_with_a_default() {
        assertThat(decode<NullableWithDefault>(encode(Before("a@b", null))).note).isNull()
    }

    @Test
    fun a_missing_required_property_is_an_error_and_not_zero() {
        assertThatThrownBy { decode<Required>(encode(Before("a@b", null))) }
            .isInstanceOf(UnserializableMessage::class.java)
            .hasMessageContaining("no value for the property age")
    }

    data class Validated(val mail: String) {
        init {
            require('@' in mail) { "not an address" }
        }
    }

    @Test
    fun a_failing_init_block_is_a_decoding_error() {
        assertThatThrownBy { decode<Validated>(encode(Before("nobody", null))) }
            .isInstanceOf(UnserializableMessage::class.java)
            .hasMessageContaining("not an address")
    }

    @JvmInline value class Mail(val text: String)

    @JvmInline value class Cents(val amount: Long)

    @JvmInline value class Figure(val shape: Shape)

    data class Renamed(@Wire("mail") val address: Mail, val paid: Cents = Cents(5))

    @JvmRecord data class RenamedRecord(@Wire("mail") val address: String)

    data class Boxed(val tip: Cents?, val owed: Map<Mail, Cents>, val by: Map<Cents, Mail?>, val all: List<Figure>)

    @Test
    fun the_wire_annotation_sets_the_stored_name_of_a_constructor_property() {
        val stored = encode(Before("a@b", null))

        assertThat(decode<Renamed>(stored)).isEqualTo(Renamed(Mail("a@b")))
        assertThat(decode<Before>(encode(Renamed(Mail("a@b")))).mail).isEqualTo("a@b")
        assertThat(decode<RenamedRecord>(stored).address).isEqualTo("a@b")
    }

    @Test
    fun a_value_class_is_stored_as_its_content() {
        val mail = Mail("a@b")

        assertThat(encode(mail)).isEqualTo(encode("a@b"))
        assertRoundTrip(Boxed(Cents(1), mapOf(mail to Cents(2)), mapOf(Cents(3) to mail), listOf(Figure(Shape.Dot))))
    }

    data class WithBody(val id: String) {
        var count = 0
    }

    sealed class Stamped(val at: Instant = Instant.now()) {
        data class Opened(val id: String) : Stamped()
    }

    object Tally {
        var count = 0
    }

    @Test
    fun state_outside_the_primary_constructor_is_refused() {
        assertRefused(WithBody::class.java, "the property count", "would be lost")
        assertRefused(Stamped::class.java, "the property at of KotlinValuesTest.Stamped")
        assertRefused(Tally::class.java, "the property count")
    }

    class NoData(val id: String)

    data class Timed(val limit: kotlin.time.Duration)

    data class Unsigned(val count: UInt)

    @JvmInline value class Maybe(val text: String?)

    data class WithMaybe(val maybe: Maybe)

    data class Names(val all: List<String>) : List<String> by all

    data class Quoted(val `a, b`: Int)

    sealed interface Id {
        @JvmInline value class Text(val text: String) : Id
    }

    @Test
    fun types_without_a_reliable_encoding_are_refused() {
        assertRefused(NoData::class.java, "declare NoData as a data class")
        assertRefused(Timed::class.java, "kotlin.time.Duration", "use java.time.Duration")
        assertRefused(Unsigned::class.java, "kotlin.UInt")
        assertRefused(WithMaybe::class.java, "does not wrap one non-null value")
        assertRefused(Names::class.java, "implements a collection interface")
        assertRefused(Quoted::class.java, "the wire name of component a, b")
        assertRefused(Id::class.java, "is a member of the sealed type Id")
    }

    data class Login(val name: String, @Transient val password: String = "")

    @Test
    fun a_transient_constructor_property_is_refused_instead_of_stored() {
        assertRefused(Login::class.java, "the constructor property password is @Transient")
    }

    data class Setting(override val key: String, override val value: Int) : Map.Entry<String, Int>

    @Test
    fun a_map_entry_is_refused_instead_of_stored_unreadably() {
        assertRefused(Setting::class.java, "it is a Map.Entry")
    }

    sealed interface Either<out L, out R> {
        data class Left<L, R>(val left: L) : Either<L, R>

        data class Right<L, R>(val right: R) : Either<L, R>
    }

    sealed interface Partial<out L, out R> {
        data class Left<L>(val left: L) : Partial<L, Nothing>
    }

    data class WithEither(val either: Either<String, Long>)

    data class WithPartial(val partial: Partial<String, Long>)

    @Test
    fun a_generic_member_must_pass_on_all_type_parameters() {
        assertRefused(WithPartial::class.java, "component partial", "give it all type parameters")
        assertRoundTrip(WithEither(Either.Right(1L)))
    }

    data class Lists(val list: List<Int> = listOf(1), val set: Set<Int>, val map: Map<String, List<Int>>)

    @Test
    fun a_replicated_element_may_contain_kotlins_empty_collections() {
        val empty = Lists(emptyList(), emptySet(), emptyMap())

        assertThat(decode<Lists>(element(empty))).isEqualTo(empty)
        assertThat(element(empty)).isEqualTo(element(Lists(ArrayList(), HashSet(), HashMap())))
    }

    data class Tag(val name: String)

    data class LaterTag(val name: String, val note: String?, val uses: Int = 0, val aliases: Set<Mail> = emptySet())

    data class WeightedTag(val name: String, val weight: Int = 1)

    private inline fun <reified T : Any> element(value: T) = Element.of(T::class.java).encode().apply(value)

    @Test
    fun an_added_property_with_an_empty_default_keeps_the_bytes_of_a_replicated_element() {
        assertThat(element(LaterTag("a", null))).isEqualTo(element(Tag("a")))
    }

    @Test
    fun a_zero_that_differs_from_its_default_is_part_of_a_replicated_element() {
        assertThat(decode<WeightedTag>(element(WeightedTag("a", 0))).weight).isZero()
    }
}

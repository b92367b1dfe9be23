package dev.muster.kotlin

import com.fasterxml.jackson.annotation.JsonIgnore
import com.fasterxml.jackson.annotation.JsonProperty
import dev.muster.sharding.Entity
import dev.muster.sharding.Request
import dev.muster.sharding.Wire
import dev.muster.entityapi.json.InvalidJsonException
import dev.muster.entityapi.client.RequestJson
import org.assertj.core.api.Assertions.assertThat
import org.assertj.core.api.Assertions.assertThatExceptionOfType
import org.junit.jupiter.api.Test

/** The JSON form of Kotlin types, as the HTTP API reads and writes it. */
class KotlinJsonTest {
    class Shop : Entity<Shop>()

    @JvmInline
    value class Cents(val value: Long) {
        init {
            require(value >= 0) { "cents must not be negative" }
        }
    }

    @JvmInline value class Tip(val cents: Cents)

    @JvmInline
    value class Sku(val text: String) {
        init {
            require(text.isNotBlank()) { "a SKU must not be blank" }
        }
    }

    sealed interface Payment {
        data object Cash : Payment

        data class Card(val limit: Cents) : Payment
    }

    data class Line(val count: Int) {
        init {
            require(count > 0) { "count must be positive" }
        }
    }

    data class Box<T>(val content: T)

    data class Order(
        @Wire("who") val customer: String,
        val note: String?,
        val gift: String? = "wrapped",
        val count: Int = 1,
        val price: Cents = Cents(0),
        val discount: Cents? = null,
        val tip: Tip = Tip(Cents(0)),
        val sku: Sku? = null,
        val prices: Map<Sku, List<Cents>> = emptyMap(),
        val payment: Payment = Payment.Cash,
        val lines: List<Line> = emptyList(),
        val tags: List<String> = emptyList(),
        val answers: List<String?> = emptyList(),
        val pair: Pair<Int, String?> = 0 to null,
        val box: Box<List<Int?>>? = null,
    ) : Request<Shop, Payment>

    data object Close : Request<Shop, Unit>

    private val json = RequestJson.of(Shop::class.java, Order::class.java)

    private fun read(fields: String) = json.readRequest("{'who':'a'$fields}".replace('\'', '"').toByteArray()) as Order

    private fun assertRefused(fields: String, message: String) {
        assertThatExceptionOfType(InvalidJsonException::class.java).isThrownBy { read(fields) }.withMessage(message)
    }

    @Test
    fun a_request_and_a_reply_survive_a_round_trip() {
        val card = Payment.Card(Cents(Long.MAX_VALUE))
        val order =
            read("")
                .copy(
                    gift = null,
                    discount = Cents(2),
                    tip = Tip(Cents(3)),
                    sku = Sku("s"),
                    prices = mapOf(Sku("t") to listOf(Cents(4))),
                    payment = card,
                    answers = listOf("yes", null),
                    box = Box(listOf(null, 1)),
                )

        assertThat(json.readRequest(json.writeRequest(order))).isEqualTo(order)
        assertThat(json.readReply(json.writeReply(card))).isEqualTo(card)
    }

    @Test
    fun an_omitted_property_takes_its_default_or_null() {
        assertThat(read("")).isEqualTo(Order("a", null))
        assertThat(read(",'gift':null").gift).isNull()
    }

    @Test
    fun null_is_refused_wherever_the_type_has_no_question_mark() {
        assertRefused(",'count':null", "count must be an integer, was null")
        assertRefused(",'tags':[null]", "tags[0] must be a string, was null")
        assertRefused(",'pair':{'first':null}", "pair.first must be an integer, was null")
        assertRefused(",'box':{}", "box.content is missing")
    }

    @Test
    fun the_init_block_of_a_data_class_refuses_with_its_path() {
        assertRefused(",'lines':[{'count':1},{'count':0}]", "lines[1] is not valid: count must be positive")
    }

    @Test
    fun the_init_block_of_a_value_class_runs_in_every_position() {
        val negative = "is not valid: cents must not be negative"

        assertRefused(",'price':-1", "price $negative")
        assertRefused(",'discount':-1", "discount $negative")
        assertRefused(",'tip':-1", "tip $negative")
        assertRefused(",'prices':{'a':[0,-1]}", "prices.a[1] $negative")
        assertRefused(",'payment':{'@type':'Card','limit':-1}", "payment.limit $negative")
        assertRefused(",'sku':' '", "sku is not valid: a SKU must not be blank")
        assertRefused(",'prices':{' ':[]}", "prices.  is not valid: a SKU must not be blank")
    }

    @Test
    fun an_object_has_no_fields() {
        assertThat(RequestJson.of(Shop::class.java, Close::class.java).readRequest(ByteArray(0))).isSameAs(Close)
        assertThat(String(json.writeReply(Payment.Cash))).isEqualTo("""{"@type":"Cash"}""")
    }

    data class Account(
        val isActive: Boolean,
        @field:JsonIgnore val hash: String,
        @get:JsonIgnore val limit: Cents,
        @get:JsonIgnore val isAdmin: Boolean = false,
        @param:JsonProperty(access = JsonProperty.Access.WRITE_ONLY) val pins: List<Int>,
        @param:JsonProperty(access = JsonProperty.Access.READ_ONLY) val role: String = "user",
    ) : Request<Shop, Account>

    @Test
    fun annotations_hide_a_property_wherever_kotlin_puts_them() {
        val account = RequestJson.of(Shop::class.java, Account::class.java)
        val all = """{"isActive":true,"hash":"h","limit":5,"isAdmin":true,"pins":[1],"role":"root"}"""

        val reply = account.writeReply(Account(true, "h", Cents(5), true, listOf(1), "root"))

        assertThat(String(reply)).isEqualTo("""{"isActive":true,"role":"root"}""")
        assertThat(account.readReply(reply)).isEqualTo(Account(true, "", Cents(0), false, emptyList(), "root"))
        assertThat(account.readRequest(all.toByteArray())).isEqualTo(Account(true, "", Cents(0), pins = listOf(1)))
    }
}

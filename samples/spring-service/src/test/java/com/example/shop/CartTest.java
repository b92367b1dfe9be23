package com.example.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.sharding.RequestRejected;
import dev.muster.spring.Entities;
import dev.muster.spring.test.MusterTest;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Import;

@MusterTest
@Import(Prices.class)
class CartTest {
    @Autowired
    private Entities<Cart> carts;

    @Test
    void a_cart_adds_up_its_items() {
        carts.get("ada").await(new Cart.Add("tea"));

        assertThat(carts.get("ada").await(new Cart.Add("jam"))).isEqualTo(new Cart.Total(2, 570));
    }

    @Test
    void a_cart_rejects_an_item_without_a_price() {
        assertThatThrownBy(() -> carts.get("bob").await(new Cart.Add("moon"))).isInstanceOf(RequestRejected.class);
    }
}

package dev.vertxmesh.arbiter;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JdbcUrlTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          jdbc:postgresql:shop                                           | localhost       |
          jdbc:postgresql:/                                              | localhost       |
          jdbc:postgresql:shop?sslrootcert=file://etc/ca                 | localhost       |
          jdbc:postgresql:///shop                                        | localhost       | shop
          jdbc:postgresql://a:5432,[fd00::7]:5433,c/shop?user=x,y        | a [fd00::7] c   | shop
          jdbc:mysql://:3306/shop                                        | localhost       | shop
          jdbc:mysql://shop:secret@db.internal/sh%20op                   | db.internal     |
          jdbc:mariadb:sequential://a, b/shop                            | a b             | shop
          jdbc:mysql://address=(port=1)(host=a),address=(host=b)/shop    | a b             | shop
          jdbc:mysql://(port=1,host=a),(host=b,port=2)/shop              | a b             | shop
          """)
  void urlNamesItsHostsInTheirOrder(String url, String hosts, String database) {
    assertThat(JdbcUrl.parse(url))
        .isEqualTo(new JdbcUrl(List.of(hosts.split(" ")), Optional.ofNullable(database)));
  }
}

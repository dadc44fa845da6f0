package secret

import (
	"errors"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/need"
)

// The passwords that the libraries below were given.
const (
	spaced   = "Zx9! kestrel Moor"
	accented = "Pässwörd 1!"
)

var long = strings.Repeat("Zx9!", 20) + " tail" // 85 bytes, of which bcrypt sees 72

// The secrets that some of them were set up with.
var testPeppers = Peppers{
	FlaskSecurity: NewText("a salt of Flask-Security"),
	Appended:      NewText("a pepper of Devise"),
	Firebase:      NewText("2mZ7hytKkdRi4zff/mGpzfzO96wpxGBnoh1C9zaOz26SgueXnx+xh7Fjwik7VamiFUWW23fMwCCjNJJkGXX7uw=="),
}

// foreignHashes were made by the library named with each. It says so where that library is not the system's own.
var foreignHashes = []struct{ form, library, password, hash string }{
	// org.springframework.security:spring-security-crypto
	{"bcrypt", "Spring Security 7.2.0", spaced, "{bcrypt}$2a$04$oophsR3KwrNKxUjq4Tg2zOrlxCyLLYI/g2C8TV2Qj8HMqjtwlmvSS"},
	{"bcrypt", "Spring Security 7.2.0", accented, "{bcrypt}$2a$04$0acJ8A/RjVUlWv7Je41ugudCa8qNl7MLm.8xCIkQFetVpE9Rs0Wmq"},
	{"argon2id", "Spring Security 7.2.0", spaced, "{argon2}$argon2id$v=19$m=4096,t=3,p=1$q+17TSpI+M8avqbBeJCyGw$xnYWLitvEqsPqdMX8t/u6fR+Hvz4WgRxc8CLKoBQ4Tc"},
	{"argon2id", "Spring Security 7.2.0", long, "{argon2@SpringSecurity_v5_8}$argon2id$v=19$m=16384,t=2,p=1$gaSahOVnfAxwF7joUL4e7Q$e3F6OUE1Q80jWzKLG5fZvRHSIOcZL0r0s0kMUKh1Tjs"},
	{"Spring scrypt", "Spring Security 7.2.0", accented, "{scrypt}$e0801$pmNnWxpC3bJKUtbqE6SiSFaugq3HtbwAeNypGUJ18K5sDwQ7Zph+YSxZmLh5oVqQ4H7Q6+cMySxDDDOPkVBn0Q==$pRyrWdOzdc9+28fA+JKL2bPVhwf7TPbb228a4KTg75Y="},
	{"Spring scrypt", "Spring Security 7.2.0", spaced, "{scrypt@SpringSecurity_v5_8}$100801$o1pfgh7Kmj7Otk3eUUpMOg==$ay5v8ooZnCNJiwM6GUvDxyxJ0bRIWIhfUeyjzpsxD+k="},
	{"Spring scrypt", "Spring Security 7.2.0, without a prefix", long, "$80802$4rVLwzxdIN6vv4lbysxGKe19Q6k34tqoZCVVvNk2ZmvW33OQEG/LzVcxLiukOm7iZT4xd8BTnH1lgclamBMVCg==$9RoaiTEiFsQIp8IBOOuHx6iM6t1h0vehIR+NwUZvkE0="},
	{"Spring pbkdf2", "Spring Security 7.2.0", spaced, "{pbkdf2}b4a658f5238b4ab96678567c64bf1725b59e5d24bd7fe1f26535569daded637f699ff9551d1d7fc1"},
	{"Spring pbkdf2", "Spring Security 7.2.0", accented, "{pbkdf2@SpringSecurity_v5_8}5134906586553f0cf65c90cfa3efeee6616a7c2601260141c753dfe51f2c3872f58faef7ee7cf52846e7824748377496"},
	{"LDAP ssha", "Spring Security 7.2.0", accented, "{ldap}{SSHA}hqVahTK+WsTjAvDZl5kIPMMvKqzTF3D5iNU+Xg=="},
	{"Spring md4", "Spring Security 7.2.0", accented, "{MD4}{XEzGsieXvpqrz49vWqIsVSknwYDDq54HEteZIfUnZ+k=}920c03a9f9ecdfa7a9ea57c4ba44ff53"},
	{"Spring md5", "Spring Security 7.2.0", spaced, "{MD5}{jcyEF65L+g3ZBSLZPgpbBneWm6DUD4kjgG5QFFSCwHY=}f70f5bfc1ab0234d611dace9852ee28c"},
	{"Spring sha-1", "Spring Security 7.2.0", spaced, "{SHA-1}{iuBtcE+YBMfkzqFLYcCtpZxrfVP82F1RzqN4Q+7nLGI=}a4099455bd733450bb432a1e98160c0a0b910127"},
	{"Spring sha-256", "Spring Security 7.2.0", accented, "{SHA-256}{wUFc9jU3NbvTzQQLaoKn20QyFHhEtgeM4D1drUF26eY=}6b614d60aaf0312cb5725dd710f4da5181c469c215cbe39a050a6f0e6924cefc"},
	{"Spring sha256", "Spring Security 7.2.0", spaced, "{sha256}6f098c8a2143684a586dd52e3359a773edfe9a7ab50ea6ddb81e3065d5c6e5098e8e3d944322e10b"},
	{"389 Directory Server pbkdf2", "Python's hashlib, in the layout of 389 Directory Server", spaced, "{PBKDF2_SHA256}AAAIAL9cnLFODKEcDfv1l00RC8kWTCCxsDmAyX410z5Sz4TNYrl7cClDo3DC/RVQvsFs6cnsMWb+mIQfDbOCIVZh4Hc9ZYEcU53nuAS6sQN+hEP6P13o+wyhuJlLjmHUO1u6qU4xLIywXNvQmGp/TeccRkMrbSdJGMzAj3kMlZjYGe+gO6Nn8Ut1zYYZuN0yr7rMzMamctJh5y4mRLwQlVef6yuU9FlAB2T45sizzZA43UyFMbnB0g1SoS+Y5ZFm2UVfmvL2PrsWVTmkjqapfPhKHi+zhozLBPcMwMszcEBEz4M/dsL4a9oD2UghkQ/gP0oiNdckkRqQN2TpgbmbZX6ujExd+/00tmPzKnYrklxIHgybgPiTCRwhhsm2wXsjVx6AvW9C4Z8ueZP+VC/i+zdapW4nyulVLHz1KRPFBXtEqSxd"},
	{"Mattermost pbkdf2", "Python's hashlib, in the layout of Mattermost", spaced, "$pbkdf2$f=SHA256,w=1000,l=32$c2l4dGVlbiBieXRlIHNhbA$u15GGmDqFaaFCo3nwgrZXobCNtg594635u24N+YoXF8"},
	// Other orders of the parameters, and other Base64
	{"PHC pbkdf2-sha256", "Python's hashlib", spaced, "$pbkdf2-sha256$l=32,i=1000$c2l4dGVlbiBieXRlIHNhbA$u15GGmDqFaaFCo3nwgrZXobCNtg594635u24N+YoXF8"},
	{"AdonisJS scrypt", "Python's hashlib", spaced, "$scrypt$p=1,n=16,r=8$c2l4dGVlbiBieXRlIHNhbA$jUPNjQS+arOl/lzSEmVuirtJ/+xCOHuja+qJjtktacbDO6SZTjdUHKYJZI0K1+8r+C+2/+sD3XXUU6H7Z1tzXg"},
	{"argon2id", "Spring Security 7.2.0, reordered", spaced, "$argon2id$v=19$m=4096,p=1,t=3$q+17TSpI+M8avqbBeJCyGw$xnYWLitvEqsPqdMX8t/u6fR+Hvz4WgRxc8CLKoBQ4Tc"},
	{"argon2id", "Spring Security 7.2.0, respelled", spaced, "$argon2id$v=19$p=1,t=3,m=4096$q-17TSpI-M8avqbBeJCyGw==$xnYWLitvEqsPqdMX8t_u6fR-Hvz4WgRxc8CLKoBQ4Tc="},
	// PyPI
	{"Werkzeug scrypt", "Werkzeug 3.1.9", spaced, "scrypt:32768:8:1$WGvZin14zaaAnaKG$01d10a30ebea452aa0a53cabced33dcae94c77348396d5df4ed3556650417e77cb742fe29e776ea3a131234545cc0245a6602d176f293deb319afea382b69d19"},
	{"Werkzeug scrypt", "Werkzeug 3.1.9", accented, "scrypt:1024:8:1$LrFuo4wu7wqSMkA1$ab7c42a952f509ef79f762e1f1b7ba82bfcd4c87fee81d1bed9ed945a7f1822d4a73c4158c2c84f34f2d31a413a069acf84bc56376485a2bfdf42878ffda7a9e"},
	{"Werkzeug pbkdf2:sha256", "Werkzeug 3.1.9", accented, "pbkdf2:sha256:1000$qgO8c44OGyyQs3XS$9a171a0675aa62c4d56c0f400da30ec97665c314fa2047206d5f7ab96a592b69"},
	{"Werkzeug pbkdf2:sha512", "Werkzeug 3.1.9", long, "pbkdf2:sha512:1000$GMxJRx9gZG9FwrRC$ee41692349d70627a325eb422e3ea4644dd702fa292b982892a9cc5dfe359666a0204308d8aa2f552e2fea411a03deb7d32e13b76cabee35bcdd6f478f8f8539"},
	{"Werkzeug pbkdf2:sha1", "Werkzeug 2.2.3", spaced, "pbkdf2:sha1:1000$gDYoA3ZvjQB2jEtN$789618b6b57ac92bcd04b64fc2bfdc119b62d31c"},
	{"salted sha256", "Werkzeug 2.2.3", accented, "sha256$5cfKgeqT7bKTBJd9$0b7893a0866e0a179a11411aa4cbec48e60211735e3663690e405847bfb59946"},
	{"salted sha1", "Werkzeug 2.2.3", spaced, "sha1$Nx6CXJ021bJovEff$679a1521c3fdc3af1f33af03df7fbca7dc0b6935"},
	{"salted sha1", "Django 4.2", spaced, "sha1$SVR8EmYkg1hgWNggJSbFM3$77b81cfc82fe81680422a6d62d1de7f634d1cb93"},
	{"salted sha1", "Django 4.2, unsalted", accented, "sha1$$89b7c0527a9003af3d13eab29ea9dc69aa09ef65"},
	{"salted md5", "Django 4.2", accented, "md5$lr8NrYvSK7o05nzdb6LNug$265bd4efdfa54ffbfd588d5e977d7ccc"},
	{"unsalted md5", "Django 4.2", accented, "d1c984cbd50b2bd578ad147529b0d456"},
	{"argon2id", "Flask-Security 5.9.2", spaced, "$argon2id$v=19$m=512,t=2,p=2$sHZuDSHE2Ns7R2gtpXROaQ$Spca3fQoIQJiouAgFrSutGthHkU2Y0IPaES7wySNLq0"},
	{"argon2id", "Flask-Security 5.9.2, by its form", accented, "$argon2id$v=19$m=512,t=2,p=2$R8g5p7TWGkNIybn33tsbIw$dsHxfS+DBSOiNFH/RaHuj4BSA4Tlpo029/8OeTtriDk"},
	{"argon2id", "Flask-Security 5.9.2, by hash_password", accented, "$argon2id$v=19$m=512,t=2,p=2$vBdCiHGOca5VyjnHeK/1fg$X2okGXyl70oN9GmBUPBl4We/OfeSv105RomNt8rP/pY"},
	{"bcrypt", "Flask-Security 5.9.2", long, "$2b$04$.UqjTHqqnYidBbBwHgOGQOOHxGxQ0L5ZRUw9RM4yqKATwlPjVz0tu"},
	{"Passlib pbkdf2-sha512", "Flask-Security 5.9.2", spaced, "$pbkdf2-sha512$25000$OodwjlEK4RyDsFbqXYvxvg$rjqTtdU.SsT1HAncHpOirSHAyQZJQHCsEkddk60CPbNCLl12nC6ieRZjhBdWm49b9JrPzi51HNC5OOPx2tbxlw"},
	{"Atlassian pbkdf2", "libpass 1.9.4", accented, "{PKCS5S2}tzaGkBLiPAcAwDiHMEYIwbuISK3DE5/apbRoThOceXWMSa40zNX+i3hqoht3p1uj"},
	{"phpass", "libpass 1.9.4, as phpBB", spaced, "$H$6rQBXQxSDjsJxSpvPpCNRsdHFz9.Jj0"},
	// npm
	{"Better Auth scrypt", "better-auth 1.7.29", spaced, "0199aa89ae75b7ae6f37c734d920c91e:067cffef5db1814c3623f8aafe2e1e321aa37430d8ffecbe2b92ea6e225cdab58f047eb543060946c54f26d9249d9a2d37020e2afdaba87f9955dc49a4f14819"},
	{"Better Auth scrypt", "better-auth 1.7.29", accented, "423ea6e819411074b06880802bfaaaaa:affafcfa72489d34f83496f3a7c3fa196cc113db0c4176a91ed41d51ffa1e3d12590aaa9536f73123f8f370d1b25c6bb721e15d2962c07f5d45d55294bf2c54a"},
	{"Better Auth scrypt", "oslo 1.2.1", long, "e90f6ab3aa01a17aa651be95e1d07f43:12f4530d4e39bc46014d29d83679bf08f3dbd9d60ecfba71d8ed95fec06c61e4cbdc201b561cde1c2bc8c079f670aae7b244f64ae5f9283d726dfeff7ae593a5"},
	{"Lucia scrypt", "lucia 2.7.7", accented, "s2:st93laeecs0du38v:41fb312a61d99d171d5bb18956fa4c640b253c2135ef1d49a9e4c4fecde9b27a0e292455ef15545efc5355f237c0832f49e53a2fb502c0fa2939f0e3f560fd3c"},
	{"AdonisJS scrypt", "@adonisjs/hash 10.1.1", spaced, "$scrypt$n=16384,r=8,p=1$3ZfS5TY7ZyFVbfEgEZeHIg$+55EEiqaVYF0usydqwWfV7/Vk0vaDfGU53tnlaLgRCQ/xgqVa4hw3S0ZEOhtS9O6zD41QqXIN2oFr8u0B7EPDA"},
	{"AdonisJS bcrypt", "@adonisjs/hash 10.1.1", spaced, "$bcrypt$v=98$r=4$y4JmhDuhVP02v1RyGFWF2Q$aC6yQU6hLdsEHrPl5ajEHKlXrKzgNNI"},
	{"AdonisJS bcrypt", "@adonisjs/hash 10.1.1", accented, "$bcrypt$v=98$r=4$e0lqqyXi4MUhJwtM1rq1/g$aMRjzh4z9oBv5ByNHFSqdgVZxXvd+X8"},
	{"argon2id", "@adonisjs/hash 10.1.1", accented, "$argon2id$v=19$m=4096,t=2,p=1$iOzqqkWRBjuHMv5D7NMraQ$GVl4M/lYnTllksNUicBBA6nH94LVI4qwkLXHCA4224I"},
	{"PHC pbkdf2-sha512", "@phc/pbkdf2 1.1.14", accented, "$pbkdf2-sha512$i=1000$cdeXmwfM+cxFC8JcqJzbsA$4j+G2wcGo6xfEhcGQBh6yhCbM80UBRphcvTmSLCSVZoO19AgYx0P7x1K9boI1q1HH/tKNNlLUOAP76zbO586eA"},
	{"Node scrypt", "Node 20.20.2", accented, "66285797c8526badca44d33838b09907643a29d699422330df91150cdd2bb61f2bbd16e1603ef98a03bf0cf3a6cca10216231c30f53ea1470b371e4fb97a4c84.0bfc69bce4995a2100aead83d9a67c8b"},
	{"scrypt file", "scrypt-kdf 3.0.0, as Medusa keeps it", spaced, "c2NyeXB0AA8AAAAIAAAAAWGG79RbJcSfIN3WiubKD8L/TuREQKr/+ua9QOFYB4dZGRqVWV73eY8qbuguA/ObO8rLn/MhMo/qcaDAaf7inCNhCWnATsKjK+k9lubu/V8B"},
	{"scrypt file", "scrypt-kdf 3.0.0, as Medusa keeps it", accented, "c2NyeXB0AAoAAAAIAAAAATPrzmuqE5aBKt3eMpswx+BoqTrcGpxzdT167Vr2Dyv1UJf4+TX9qUUSliVdPFwVjh39ehc0/wyZTDn2L97UOxCUXlh6c2ZBtaG14Wnix6fW"},
	{"Werkzeug pbkdf2:sha256", "payload 3.90.2, by the query of keystone import mapping", accented, "pbkdf2:sha256:600000$65cd70014c3f545b0e690b396ee469746891ba40d31af64940e3b9d21835b55d$3465c1e07f533e5d9dbe1602b0193dac9a02ba8f1f6ff4aff31e82d624656b61"},
	{"Werkzeug scrypt", "@redwoodjs/auth-dbauth-api 8.9.0, by the query of keystone import mapping", accented, "scrypt:16384:8:1$f8136b6f1e5b46664f7731a316de775f433caf6a57512809f33c76c79a630ad7$a5952b3163e71e2a6adb7383e091875e18d6ad0305decfb3e064ffd377aada16"},
	{"Firebase scrypt", "firebase-scrypt 2.2.0", accented, `{"localId":"x","passwordHash":"d/6AYfuziwwWZTf5mWvItJNS32DvXwOfNX2X+KG+Rn6xWABPDikuTt6K+p5zbJrFpsxWAxdBkPa+LuTjS9rNJw==","salt":"RRA0WJktVBqxLg=="}`},
	{"Firebase scrypt", "firebase-scrypt 2.2.0, as Supabase spells it", spaced, "$fbscrypt$v=1,n=14,r=8,p=1,ss=Bw==$u4JD8N0Gye+lFw==$0O3bi9HZSCPtAesX3bsuSWakjP/5dhNFsgzxkamOJvzQeYvJFLe8YRol7DkaffIbui1HNAj9bI6GWdU22fUDOQ=="},
	{"ASP.NET Identity 2", "aspnet-identity-pw 1.0.2", accented, "AL0MBnRF5iinCc8KOjfdWNkCMHqYbb515t3FuA0JUGS/2go9gAiHwgUJSMQPRxgGew=="},
	{"ASP.NET Identity 3", "aspnetcore-identity-password-hasher 1.0.1", accented, "AQAAAAEAACcQAAAAEDZS/Co6ZLtyLw4N1Ku2brE1rZdwbGv59bEPi9nhqaSxN1V4e21pIKHoDdsVSjTQdA=="},
	{"ASP.NET Identity 3", "Node 20.20.2, as .NET 7 and later spell it", spaced, "AQAAAAIAAYagAAAAEAzFKl/PW74Odt6c8vVlOyC+zDX0leTd21vqYkDt1x3PFjrgMEW9aGdWstZ5THJz6w=="},
	{"Ory Kratos scrypt", "Node 20.20.2, as Ory Kratos 1.3.1 spells it", spaced, "$scrypt$ln=16384,r=8,p=1$DKcDWmPJpDkdlVLpzzsmfLaOfhCO2r9B/S9eZlinInA=$8KEZs4IOD7M5M4iA7aio9xCUVWgv70I+I2miCCmSR+w="},
	// crates.io and Maven Central
	{"PHC pbkdf2-sha256", "pbkdf2 0.12.2 (RustCrypto)", spaced, "$pbkdf2-sha256$i=1000,l=32$c29tZSBzYWx0IG9mIHVz$pz7h8mXKVhiLqzx8SjLrxFw1pbOi6VYoMLrjMVyuXoc"},
	{"PHC pbkdf2-sha512", "pbkdf2 0.12.2 (RustCrypto)", accented, "$pbkdf2-sha512$i=1000,l=32$c29tZSBzYWx0IG9mIHVz$SKTM+fuZEhjzE03Qqo8my3iBUDdAX6l/HhAACdBNmrA"},
	{"argon2id", "shiro-core 2.0.6", accented, "$shiro2$argon2id$v=19$t=1,m=65536,p=4$KiyYBbmc55JvcmL67tmVQQ$BW8Cqn2a0eTj4ycGVALbvvQzQG8/HOFiOPTcOecODkE"},
	{"Apache Shiro sha-256", "shiro-core 1.13.0", spaced, "$shiro1$SHA-256$1000$rcC0+Sggr6BrwO8HZDvEwQ==$JNG6l9+JbmpaSYHX+65t5TLd55zdWqRLx3FU6cEv3KI="},
	{"Apache Shiro sha-512", "shiro-core 1.13.0", accented, "$shiro1$SHA-512$1000$4R82HkIvLImkqeyVfFeh4Q==$yQbQLaWyEbezGL1ihRl1qAINx49nuOGCc7Atgn0/THMExazqcc6w+PULF93lJbjpF86LCD5Z0xUHz/7WdW02gA=="},
	// Debian's packages
	{"WordPress bcrypt", "WordPress 6.8.12", spaced, "$wp$2y$05$e2/fYKq5wXvtp/YPOdunfOVPVd/4xF5vY.U.pq/fJRC.BcB6BDe7m"},
	{"WordPress bcrypt", "WordPress 6.8.12", long, "$wp$2y$05$EhtPfH2nHxyWu8OBzgFFiedeRCAsB6PR4gcE778zHWc7Vg2lmE.7G"},
	{"WordPress bcrypt", "WordPress 6.8.12, which trims", "  outer spaces  ", "$wp$2y$05$AvWorSdysU.ritN0zvGDjuQjtFmeW3YcQp8oi.j.sxU/Fl6hmFZ6a"},
	{"phpass", "WordPress 6.8.12", accented, "$P$BP2Bf8Yz9Z/9ny/ihsVXnDyWb/TBw81"},
	{"phpass", "WordPress 6.8.12, which trims", "  outer spaces  ", "$P$BXOJBjYC8kX6NJjpUjWj4miIbd8Ex2/"},
	{"bcrypt", "Symfony 5.4.53", accented, "$2y$04$4YF.AM1zyeg2XJbcJX7fs.QPb/o8PSetoVIlYqOtFxIGr4Nx9Bm6e"},
	{"bcrypt", "Symfony 5.4.53", long, "$2y$04$XmFvUn7uHf9e0Gkn3QSklOVXnf9hzHzIRaiIyVoJRurxb4NFLHH9W"},
	{"bcrypt", "Symfony 5.4.53", "with\x00nul", "$2y$04$01UNmNurafs8GWsFmBV3reCXyWoAwvifnWhFtVNwCQRtllHmUondK"},
	{"bcrypt", "Devise 4.8.1", spaced, "$2a$04$1O/ELjaw3KrvRiZx87AWueKCxFcbbVuTKuMuVKUur5woZTxaPzgWe"},
	{"bcrypt", "Devise 4.8.1", accented, "$2a$04$cni8UDnMkGHe2GAGvtD1HeU.Gh2F.tF2QmhHrr73Mp8.hj2ndRPLy"},
	{"salted sha1", "Redmine 5.0.4, by the query of keystone import mapping", spaced, "sha1$db29dfc1e8412a9e57cc022ad1277599$062c929463d19f196aa06b9d0ed20f0771997ef3"},
	{"salted sha1", "Redmine 5.0.4, by the query of keystone import mapping", accented, "sha1$2275dc2983bcb5cf154e1cea0b43fea2$01175cd29e22764e7600116426baa0f5af8f7b59"},
	{"LDAP ssha", "OpenLDAP 2.5.13", spaced, "{SSHA}WkLzafHEm78fd7Lq0s/VIKTge8IZtCL3"},
	{"LDAP sha", "OpenLDAP 2.5.13", accented, "{SHA}ibfAUnqQA689E+qynqncaaoJ72U="},
	{"LDAP smd5", "OpenLDAP 2.5.13", accented, "{SMD5}H+J/EMDJVRqfazcDtYMNXwbJxWs="},
	{"LDAP md5", "OpenLDAP 2.5.13", spaced, "{MD5}qsTGpYJdfRlK9cLowPlBhw=="},
	{"LDAP ssha256", "OpenLDAP 2.5.13", spaced, "{SSHA256}BG/93769G1pR/O9Bhiqx3LAkMq+A405qV3zXyaiKtR/VxRznaueffg=="},
	{"LDAP ssha384", "OpenLDAP 2.5.13", spaced, "{SSHA384}M0UzTJsNVhKFWt3V3VH2JucBNj9RJy3Q6KQdyQLI6ZYi4C9strm2+841f5TKpfDsELVTpyV7gnw="},
	{"LDAP ssha512", "OpenLDAP 2.5.13", spaced, "{SSHA512}LBLh7dMf32P+QP0jO63eBENaljokzFOWxLqzPwa1HSduThNl9EZI1FMHVn9EZ/Uze+RLi0IB3qmdMEEcJhRlWJD8EXj3IWvW"},
	{"LDAP pbkdf2-sha1", "OpenLDAP 2.5.13", spaced, "{PBKDF2}10000$fVSvqDtabo/Y5Z3xklQiiA$VwYFzGXnXL91Bw2Bv3VMgT9bDdo"},
	{"LDAP pbkdf2-sha256", "OpenLDAP 2.5.13", spaced, "{PBKDF2-SHA256}10000$2ehenQDJBGYb5rHoeQzYZA$eY1hOXAwAf3lAwbMfDrS6Uro5RGqpKb4CK34PwH.a78"},
	{"argon2i", "OpenLDAP 2.5.13", spaced, "{ARGON2}$argon2i$v=19$m=4096,t=3,p=1$EsWYp/yowKgm6FyBl35WNw$51Z9xBdNLsgOl4CFs4FnCiQxSLKuT3y7jZwqaLnOF9Q"},
	{"md5-crypt", "Dovecot 2.3.19, which calls it MD5", spaced, "{MD5}$1$7K09d5cU$ic.GjIsMi7yUQuKjps1TM0"},
	{"bcrypt", "Dovecot 2.3.19", accented, "{BLF-CRYPT}$2y$05$T3evnk4GBntajg35mK/fQ.O1Ap2teQe2f8FlItKTMWRcFPZQH35Za"},
	{"sha512-crypt", "Dovecot 2.3.19", accented, "{SHA512-CRYPT}$6$rounds=1000$nskNz/4lj47/NdWR$ClahwoLiL15.P9gKK1jUkwNU4ykgJML2bLr96PgyqwM4zz6NoPCbG5b6yV9pI1yB3FMiga69y4bsYcQJcgWoN/"},
	{"sha256-crypt", "Dovecot 2.3.19", spaced, "{SHA256-CRYPT}$5$CMoZajqNd/9Dy8Vf$otCLUmjXidd9qnI76y/xQ0GnxHKhpgOm6AHTNnyqN90"},
	{"Dovecot pbkdf2", "Dovecot 2.3.19", spaced, "{PBKDF2}$1$vdmyJGAAK0CI5h.2$5000$f1b2cd68a2ee5c9ba3ae2a655201759e34bfac60"},
	{"LDAP plain-md5", "Dovecot 2.3.19", spaced, "{PLAIN-MD5}aac4c6a5825d7d194af5c2e8c0f94187"},
	{"SCRAM sha256", "Dovecot 2.3.19", spaced, "{SCRAM-SHA-256}4096,AOHyY/H20WuIeYGEhU3O+g==,SF29uC7L4kvUiD/cnDDBxVUxcXJsJKubj4RhMVfYJ7k=,un0ZxVBauNgObn6MwHcCECfPcQYNqLRrPineeCYhVYk="},
	{"sha512-crypt", "OpenLDAP 2.5.13", accented, "{CRYPT}$6$.38ZWdAMMJRP914W$jSF.xGqe0lLKrLJAGz.9GoD6tOh1TxHinroxSDUFiS/FXUYqiUIJuLvTOeAlaGPE9yXG4ez0dRIwASwcYmbPW1"},
	{"md5-crypt", "OpenLDAP 2.5.13", accented, "{CRYPT}$1$A5414r6D$13eYcs1Uue7hpWlXYSUPI0"},
	{"SCRAM sha256", "PostgreSQL 15.18", spaced, "SCRAM-SHA-256$4096:Iw1D17aDzgqSb7nfwqv96g==$1tAFByV9D0FfUp4CrJ97B5EUNMFgs+CxVBHRm2tHsqo=:9AISOL7HGtvNdLlsGH3GlGuUTFK7MWdT1eMuej9t7Rw="},
	{"Apache md5-crypt", "OpenSSL 3.0.19", spaced, "$apr1$eEoSb29p$h7AZrsEId5mmKEW9AswXp/"},
	{"Apache md5-crypt", "OpenSSL 3.0.19", accented, "$apr1$j3pe55Ly$STZHabj9KQPKtizXdg0nR1"},
	{"Drupal sha512", "DokuWiki 2022-07-31a, as Drupal", spaced, "$S$BmQ2xVr7nD6n1IsFF6v9XFXzRD8qdjKJd1pJYJLYI2vIc/fp/dAX"},
	{"Drupal sha512", "DokuWiki 2022-07-31a, as Drupal", accented, "$S$DkQ7rVn2x31oJKtphXI0cLm2GuneB8qzxpOHnbdCdK8jGNiFvxG5"},
	{"Drupal sha512", "DokuWiki 2022-07-31a, of an MD5 as Drupal 6 had it", accented, "U$S$BkD2xVr7nbq7DtuZjiOSW75N4OjbntXodbpacPpydG/g7ojvl4QG"},
	{"argon2id", "PHP 8.2.36, with Nextcloud's version in front", accented, "3|$argon2id$v=19$m=512,t=1,p=1$TEFjaFozamhVS0F2ZzVIQg$Au3ILVp07hjiKizciAw9lEPdkRu7zf4y2QNNttSrLzk"},
	{"argon2i", "PHP 8.2.36, with Nextcloud's version in front", spaced, "2|$argon2i$v=19$m=512,t=2,p=1$NnQvdno2UGYvc0RZZFNvSw$hPD5ZQhbAF/UEFE3xHH/UerCmbN0HUkDYQRAlP+FQqg"},
	{"bcrypt", "PHP 8.2.36, with Nextcloud's version in front", spaced, "1|$2y$04$fvm5AkjgHmXl1olbIuY0xeDFKUmLhIicpyY7jMbdNrqVx1cTA1962"},
	{"salted md5", "PHP 8.2.36, as Joomla 3.1", spaced, "b4d936fefb788d1d94786608d0cd5c09:hT3kPq8ZrVb1NwYxL5sDfG7mJc9QaE2u"},
	{"salted md5", "PHP 8.2.36, with the salt in front", accented, "e28af16f32429eec3dc5ce6bdcec07f5:K7"},
	{"MediaWiki md5", "MediaWiki 1.39.17", accented, ":A:d1c984cbd50b2bd578ad147529b0d456"},
	{"MediaWiki md5", "MediaWiki 1.39.17", spaced, ":B:b581bfb4:167b0c76debfcde474f907b412931714"},
	{"MediaWiki pbkdf2", "MediaWiki 1.39.17", accented, ":pbkdf2:sha512:30000:64:ocGMwJutOm5BhToqNzhGbA==:fuLBNvS3QLGjBXD2s68wUk/OVAjP1E3+/ZBcxBGSijTk8/iRQ25+zN1kXNv7CP67JbLCxxWJfAGD9XHc209ncQ=="},
	{"argon2id", "MediaWiki 1.39.17", spaced, ":argon2:$argon2id$v=19$m=65536,t=4,p=1$MGFsVnRaOHlPUnlOendJbA$F3rrVcGcfUmGh9G0XOUC7PrthHJ75ldk4Km1pbMBtVI"},
	{"MediaWiki bcrypt", "MediaWiki 1.39.17", accented, ":bcrypt:4$LqDVrXXOCYQdDNNBi1/Iw.$dVUHIYAAOqb0180sKF9fDGljDaPlspu"},
	{"PHC pbkdf2-sha256", "Gitea 1.27.3, by the view in docs/reference/password-hashes.md", spaced, "$pbkdf2-sha256$i=50000$jzwaK01eb3CBkqO0xdbn+A$N1+JraPKKWMP1T1e8axS22JvY8sW7pe5c3/77KSzatRNEetyjvDY3CF0sTR0wxtvNII"},
	{"yescrypt", "libxcrypt 4.4.33", spaced, "$y$j9T$Q1bTyLtL.SjNW5A2$e1/zaEQ..Pxtu36w8zvUP02NshBPERCjKGJ.uOif4/8"},
}

// TestForeignHashes: what other systems stored lets its owner in, and nobody with another password, and the next login
// replaces it.
func TestForeignHashes(t *testing.T) {
	need.FullRun(t, "computes many slow hashes")

	h := NewHasher(HasherConfig{Peppers: testPeppers})
	for _, v := range foreignHashes {
		t.Run(v.form+" of "+v.library, func(t *testing.T) {
			t.Parallel()
			if form, err := Recognize(v.hash); err != nil || form != v.form {
				t.Fatalf("Recognize(%s) = %q, %v, want %s", v.hash, form, err, v.form)
			}

			kept, err := Keep(v.hash)
			if err != nil {
				t.Errorf("Keep: %v", err)
			}
			if got, err := h.Check(t.Context(), kept, v.password); err != nil || !got.Fits || !got.Replace {
				t.Errorf("%s with its password: %+v, %v", v.hash, got, err)
			}

			// As it is kept by a version that did not know the form.
			if s, err := parseStored(iam.UnusableHash + v.hash); err != nil || s.form != v.form {
				t.Errorf("!%s is %q, %v", v.hash, s.form, err)
			}
			if got, err := h.Check(t.Context(), kept, v.password+"!"); err != nil && !strings.Contains(v.password, "\x00") || got.Fits {
				t.Errorf("%s with another password: %+v, %v", v.hash, got, err)
			}
		})
	}
}

// TestPeppersInAHelper: a process that computes hashes needs no pepper. What was made with one is replaced, however costly
// it is: nobody could take the setting away else.
func TestPeppersInAHelper(t *testing.T) {
	h := helped(t, 1)
	h.peppers = testPeppers
	for _, v := range foreignHashes {
		if strings.HasPrefix(v.library, "Devise") || strings.HasPrefix(v.library, "Flask") || v.form == "Firebase scrypt" {
			if got, err := h.Check(t.Context(), v.hash, v.password); err != nil || !got.Fits || !got.Replace {
				t.Errorf("%s: %+v, %v", v.library, got, err)
			}
		}
	}
}

// TestWithoutPepper: what was hashed with a secret of another system fits nothing without it.
func TestWithoutPepper(t *testing.T) {
	h := NewHasher(HasherConfig{Params: cheap})
	for _, v := range foreignHashes {
		if strings.HasPrefix(v.library, "Devise") || strings.HasPrefix(v.library, "Flask") || v.form == "Firebase scrypt" {
			if got, err := h.Check(t.Context(), v.hash, v.password); got.Fits || err != nil && !errors.Is(err, ErrUnusableHash) {
				t.Errorf("%s: %+v, %v", v.library, got, err)
			}
		}
	}
}

// TestBeginning: what names an unknown form, and nothing else of a hash.
func TestBeginning(t *testing.T) {
	for hash, want := range map[string]string{
		"$new$abcdefgh$0123456789abcdefghijkl": "$new$", "{X-NEW}abc": "{X-NEW}", ":pbkdf2-legacyB:!:sha512:30000": ":pbkdf2-legacyB:",
		"$0123456789abcdefghijklmnopqrstuvwxyz$0": "", "0123456789abcdefghijklmnopqrstuvwxyz": "", "$Pa$word": "", `{"a":"}"}`: "", "": "", "$": "",
	} {
		if got := Beginning(hash); got != want {
			t.Errorf("Beginning(%q) = %q, want %q", hash, got, want)
		}
	}
}

// TestKeep: a hash of an unknown form stays and lets nobody in. A password in plain text, and a key that was stored beside
// a hash, do not stay.
func TestKeep(t *testing.T) {
	h := NewHasher(HasherConfig{Params: cheap, Peppers: testPeppers})
	const signerKey = "I57LdSpxsKx8XgqQ5eazzXQhvdEYxx4uajIZNfLaEETYFVVDkXhLXW9kkUc/qtYH19hs2Qqr+X+YvMIzgOL+NA=="
	for hash, want := range map[string]string{
		"$new$abcdefgh$0123456789abcdefghijkl":      "!$new$abcdefgh$0123456789abcdefghijkl",
		":pbkdf2-legacyB:!:sha512:30000:64:a:b:c":   "!:pbkdf2-legacyB:!:sha512:30000:64:a:b:c",
		"$2b$31$" + strings.Repeat("a", 53):         "!$2b$31$" + strings.Repeat("a", 53),
		"{X-NEW}abc":                                "{X-NEW}abc",
		"!$6$abcdefgh$" + strings.Repeat("a", 86):   "!!$6$abcdefgh$" + strings.Repeat("a", 86), // locked there, and so here
		"!HIdqDUKJ1bsOrxoWsuXvpR9fiu8Aj0xWfQw6yTxh": "!!HIdqDUKJ1bsOrxoWsuXvpR9fiu8Aj0xWfQw6yTxh",
		"{noop}" + spaced:                           "!",
		"{CLEARTEXT}" + spaced:                      "!",
		spaced:                                      "!",
		"hunter2":                                   "!",
		"Pa$$word:1":                                "!",
		"correct-horse-battery-staple":              "!",
		"a hash\nof two lines $ $":                  "!",
		strings.Repeat("x", iam.MaxHashLength):      "!",
		"$fbscrypt$v=1,n=14,r=8,p=1,ss=Bw==,sk=" + signerKey + "$GEdr90rlaJj+3g==$" + signerKey: "$fbscrypt$v=1,n=14,r=8,p=1,ss=Bw==$GEdr90rlaJj+3g==$" + signerKey,
		"$firescrypt$ln=14,r=8,p=1$GEdr90rlaJj+3g==$" + signerKey + "$Bw==$c2VjcmV0":            "$fbscrypt$v=1,n=14,r=8,p=1,ss=Bw==$GEdr90rlaJj+3g==$" + signerKey,
	} {
		if want[0] == '{' {
			want = "!" + want
		}

		kept, err := Keep(hash)
		if kept != want || (err != nil) != (want[0] == '!') {
			t.Errorf("Keep(%q) = %q, %v, want %q", hash, kept, err, want)
		}

		for _, password := range []string{spaced, hash, "", "hunter2"} {
			if fits, _ := h.Verify(t.Context(), kept, password); fits {
				t.Errorf("%q lets %q in", kept, password)
			}
		}
	}
}

using System.Buffers.Text;
using Store.Api.Tokens;

namespace Store.Fuzz;

/// <summary>
/// Fuzzes the JWT parser. The input is either a complete token or two records that contain the header and the claims.
/// In the second case, the token is signed with the correct key.
/// </summary>
sealed class SignedTokens : Parser
{
    static readonly TokenKey Key = new TokenKeyFiles(Utf8("secret"), null).Load("HS256");
    static readonly DateTimeOffset Now = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);

    public override IEnumerable<byte[]> Seeds() =>
        [
            Utf8(JwtCodec.Write(new("root", 3, Now) { Incarnation = 7 }, Key)),
            Records.Join(
                Utf8("""{"alg":"HS256","typ":"JWT"}"""),
                Utf8("""{"exp":1900000000,"nbf":1.5,"incarnation":"7","revision":3,"username":"r\u006fot"}""")
            ),
        ];

    public override void Run(byte[] input)
    {
        var token = Text(input);
        if (Records.Split(input) is [var header, var claims])
        {
            var text = $"{Base64Url.EncodeToString(header)}.{Base64Url.EncodeToString(claims)}";
            token = $"{text}.{Base64Url.EncodeToString(Key.Sign(Utf8(text)))}";
        }
        _ = JwtCodec.Read(token, Key, Now);
    }
}

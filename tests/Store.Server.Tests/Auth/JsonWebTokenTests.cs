using System.Buffers.Text;
using System.Text;
using Org.BouncyCastle.Crypto.Parameters;
using Store.Api.Tokens;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests the encoding and verification of JSON Web Tokens (RFC 7519).</summary>
public class JsonWebTokenTests
{
    static readonly DateTimeOffset Now = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);
    static readonly TokenClaims Claims = new("alice", 7, Now.AddMinutes(5)) { Incarnation = ulong.MaxValue };

    public static TheoryData<string> Methods => [.. TokenKeyFile.Methods];

    [Theory]
    [MemberData(nameof(Methods))]
    public void A_signed_token_yields_its_claims_when_verified_with_the_matching_key(string method)
    {
        var files = TokenKeyFile.Create(method);
        var token = JwtCodec.Write(Claims, files.Load(method));
        Assert.Equal(Claims, JwtCodec.Read(token, files.Load(method), Now));
        if (files.PublicKey is null)
            return;
        var verifier = new TokenKeyFiles(null, files.PublicKey).Load(method);
        Assert.False(verifier.CanSign);
        Assert.Equal(Claims, JwtCodec.Read(token, verifier, Now));
        Assert.Null(JwtCodec.Read(token, TokenKeyFile.CreateOther(method).Load(method), Now));
    }

    [Theory]
    [MemberData(nameof(Methods))]
    public void A_token_with_any_modified_part_is_rejected(string method)
    {
        var key = TokenKeyFile.Create(method).Load(method);
        var parts = JwtCodec.Write(Claims, key).Split('.');
        var other = JwtCodec.Write(Claims with { User = "root" }, key).Split('.');
        Assert.Null(JwtCodec.Read($"{parts[0]}.{other[1]}.{parts[2]}", key, Now));
        Assert.Null(JwtCodec.Read($"{parts[0]}.{parts[1]}.{other[2]}", key, Now));
        Assert.Null(JwtCodec.Read($"{parts[0]}.{parts[1]}.", key, Now));
        Assert.Null(JwtCodec.Read($"{parts[0]}.{parts[1]}.{parts[2][..^4]}", key, Now));
        Assert.Null(JwtCodec.Read($"{parts[0]}.{parts[1]}", key, Now));
    }

    /// <summary>
    /// Covers two well-known attacks: the algorithm "none", and an HMAC that uses the public key as its secret.
    /// </summary>
    [Fact]
    public void A_token_cannot_choose_its_own_signing_algorithm()
    {
        var files = TokenKeyFile.Create("RS256");
        var key = files.Load("RS256");
        var body = JwtCodec.Write(Claims, key).Split('.')[1];
        foreach (var method in new[] { "none", "None", "HS256", "RS384" })
            Assert.Null(JwtCodec.Read($"{Encode($$"""{"alg":"{{method}}","typ":"JWT"}""")}.{body}.", key, Now));
        Assert.Null(
            JwtCodec.Read(JwtCodec.Write(Claims, new TokenKeyFiles(files.PublicKey, null).Load("HS256")), key, Now)
        );
    }

    [Theory]
    [InlineData("""{"username":"alice","revision":7}""", true)]
    [InlineData("""{"username":"alice","revision":7,"exp":1767323046}""", true)]
    [InlineData("""{"username":"alice","revision":7,"exp":1767323046.5,"nbf":1767323045,"iss":"issuer"}""", true)]
    [InlineData("""{"username":"alice","revision":7,"nbf":1767323046}""", false)]
    [InlineData("""{"username":"alice","revision":7,"exp":"soon"}""", false)]
    [InlineData("""{"username":"alice","revision":7,"exp":null}""", false)]
    [InlineData("""{"username":"alice","revision":7,"exp":1e300}""", false)]
    [InlineData("""{"username":"alice","revision":"7"}""", false)]
    [InlineData("""{"username":"alice","revision":-7}""", false)]
    [InlineData("""{"username":"alice"}""", false)]
    [InlineData("""{"username":7,"revision":7}""", false)]
    [InlineData("""{"revision":7}""", false)]
    [InlineData("[]", false)]
    [InlineData("7", false)]
    [InlineData("{", false)]
    [InlineData("", false)]
    public void An_externally_signed_token_is_accepted_if_it_has_a_valid_user_name_and_revision(
        string body,
        bool accepted
    )
    {
        var key = TokenKeyFile.Create("HS256").Load("HS256");
        var text = $"{Encode("""{"alg":"HS256"}""")}.{Encode(body)}";
        var read = JwtCodec.Read(
            $"{text}.{Base64Url.EncodeToString(key.Sign(Encoding.ASCII.GetBytes(text)))}",
            key,
            Now
        );
        TokenClaims? expected = accepted ? new("alice", 7, null) : null;
        Assert.Equal(expected, read is { } found ? found with { Expires = null } : read);
    }

    [Theory]
    [InlineData("2026-01-02T03:04:05Z")]
    [InlineData("jürgen <\"admin\">")]
    public void User_names_are_preserved_exactly(string user)
    {
        var key = TokenKeyFile.Create("HS256").Load("HS256");
        Assert.Equal(user, JwtCodec.Read(JwtCodec.Write(Claims with { User = user }, key), key, Now)?.User);
    }

    [Fact]
    public void Short_HMAC_secrets_are_accepted_as_in_etcd()
    {
        var key = new TokenKeyFiles([.. "secret"u8], null).Load("HS512");
        Assert.Equal(Claims, JwtCodec.Read(JwtCodec.Write(Claims, key), key, Now));
    }

    [Fact]
    public void The_header_and_the_payload_match_the_format_of_etcd()
    {
        var token = JwtCodec.Write(Claims with { Incarnation = null }, TokenKeyFile.Create("EdDSA").Load("EdDSA"));
        Assert.Equal(
            ["""{"alg":"EdDSA","typ":"JWT"}""", """{"username":"alice","revision":7,"exp":1767323345}"""],
            token.Split('.')[..2].Select(part => Encoding.UTF8.GetString(Base64Url.DecodeFromChars(part)))
        );
    }

    [Fact]
    public void A_token_is_valid_until_it_expires()
    {
        Assert.True(Claims.IsValidAt(Now.AddMinutes(5).AddTicks(-1)));
        Assert.False(Claims.IsValidAt(Now.AddMinutes(5)));
        Assert.True((Claims with { Expires = null }).IsValidAt(DateTimeOffset.MaxValue));
    }

    [Theory]
    [InlineData("")]
    [InlineData(".")]
    [InlineData("..")]
    [InlineData("...")]
    [InlineData("a.b.c")]
    [InlineData("ä.ö.ü")]
    [InlineData("abcdefghijklmnop.17")]
    public void A_malformed_token_is_rejected(string token)
    {
        foreach (var method in TokenKeyFile.Methods)
            Assert.Null(JwtCodec.Read(token, TokenKeyFile.Create(method).Load(method), Now));
    }

    /// <summary>RFC 8037, appendix A.4.</summary>
    [Fact]
    public void Ed25519_signatures_match_the_RFC_test_vector()
    {
        var secret = new Ed25519PrivateKeyParameters(
            Base64Url.DecodeFromChars("nWGxne_9WmC6hEr0kuwsxERJxWl7MmkZcDusAxyuf2A")
        );
        var key = TokenKeyFiles.Ed25519(secret, secret.GeneratePublicKey());
        var signature = key.Sign("eyJhbGciOiJFZERTQSJ9.RXhhbXBsZSBvZiBFZDI1NTE5IHNpZ25pbmc"u8.ToArray());
        Assert.Equal(
            "hgyY0il_MGCjP0JzlnLWG1PPOt7-09PGcvMg3AIbQR6dWbhijcNR4ki4iylGjg5BhVsPt9g7sVvpAr_MuM0KAg",
            Base64Url.EncodeToString(signature)
        );
    }

    static string Encode(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));
}

using System.Text.RegularExpressions;
using Store.Api.Tokens;
using Store.Config;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests the parsing of --auth-token in etcd's syntax and its single-line error messages.</summary>
public sealed class AuthTokenFlagTests : IDisposable
{
    readonly string directory = Directory.CreateTempSubdirectory("token-keys-").FullName;

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Fact]
    public void Simple_tokens_are_the_default()
    {
        var tokens = Tokens();
        Assert.Equal((null, TimeSpan.FromSeconds(300)), (tokens.Key, tokens.SimpleTimeToLive));
        Assert.Equal(TimeSpan.FromSeconds(5), Tokens("--auth-token-ttl=5").SimpleTimeToLive);
        Assert.Equal(TimeSpan.FromSeconds(300), Tokens("--auth-token-ttl=0").SimpleTimeToLive);
    }

    public static TheoryData<string> Methods => [.. TokenKeyFile.Methods];

    [Theory]
    [MemberData(nameof(Methods))]
    public void The_jwt_options_set_the_signing_method_the_keys_and_the_TTL(string method)
    {
        var files = TokenKeyFile.Create(method);
        var publicKeyOption = files.PublicKey is null ? "" : $",pub-key={Write("open", files.PublicKey)}";
        var tokens = Tokens(
            $"--auth-token=jwt,priv-key={Write("secret", files.Secret)}{publicKeyOption},sign-method={method},ttl=1m30s"
        );
        Assert.Equal(
            (method, true, TimeSpan.FromSeconds(90)),
            (tokens.Key!.Method, tokens.Key.CanSign, tokens.SignedTimeToLive)
        );
        if (files.PublicKey is null)
            return;
        tokens = Tokens($"--auth-token=jwt,sign-method={method}{publicKeyOption}");
        Assert.Equal((false, TimeSpan.FromMinutes(5)), (tokens.Key!.CanSign, tokens.SignedTimeToLive));
    }

    [Theory]
    [InlineData("simple, or jwt", "signed")]
    [InlineData("simple, or jwt", "simple,ttl=5m")]
    [InlineData("requires sign-method", "jwt")]
    [InlineData("'sign-methods=RS256'", "jwt,sign-methods=RS256")]
    [InlineData("more than once", "jwt,ttl=1m,ttl=2m")]
    [InlineData("not '10'", "jwt,sign-method=HS256,priv-key=$secret,ttl=10")]
    [InlineData("not '0s'", "jwt,sign-method=HS256,priv-key=$secret,ttl=0s")]
    [InlineData("not 'none'", "jwt,sign-method=none")]
    [InlineData("HS256 requires priv-key", "jwt,sign-method=HS256")]
    [InlineData("RS256 requires priv-key (to sign and verify tokens) or pub-key", "jwt,sign-method=RS256")]
    [InlineData("EdDSA requires priv-key (to sign and verify tokens) or pub-key", "jwt,sign-method=EdDSA")]
    [InlineData("'$directory/missing'", "jwt,sign-method=RS256,priv-key=$directory/missing")]
    [InlineData("256-bit curve", "jwt,sign-method=ES256,priv-key=$curve")]
    [InlineData("PEM-encoded PRIVATE KEY", "jwt,sign-method=EdDSA,priv-key=$curve")]
    [InlineData("not match priv-key", "jwt,sign-method=RS256,priv-key=$secret,pub-key=$other")]
    public void An_invalid_value_produces_a_single_line_error(string expected, string value)
    {
        Write("secret", TokenKeyFile.Create("RS256").Secret);
        Write("other", TokenKeyFile.CreateOther("RS256").PublicKey!);
        Write("curve", TokenKeyFile.Create("ES384").Secret);
        var message = Error($"--auth-token={ExpandPaths(value)}");
        Assert.StartsWith("--auth-token: ", message, StringComparison.Ordinal);
        Assert.Contains(ExpandPaths(expected), message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', message);
    }

    [Fact]
    public void The_error_names_a_file_that_contains_no_usable_key()
    {
        Write("junk", [1, 2, 3]);
        Write("curve", TokenKeyFile.Create("ES384").Secret);
        foreach (var file in new[] { "$junk", "$curve" })
            Assert.Matches(
                "^" + Regex.Escape(ExpandPaths($"--auth-token: {file} cannot be used for RS256 (")) + "[^\n]+\\)$",
                Error(ExpandPaths($"--auth-token=jwt,sign-method=RS256,priv-key={file}"))
            );
    }

    static AuthTokenOptions Tokens(params string[] arguments) =>
        Assert.IsType<CommandLine.Serve>(CommandLine.Parse(arguments, _ => null)).Options.AuthTokens;

    static string Error(string argument) =>
        Assert.IsType<CommandLine.Invalid>(CommandLine.Parse([argument], _ => null)).Message;

    string ExpandPaths(string text) =>
        Regex.Replace(text, @"\$(\w+)", name =>
            name.Groups[1].Value == "directory" ? directory : Path.Combine(directory, name.Groups[1].Value)
        );

    string Write(string name, byte[] contents)
    {
        File.WriteAllBytes(Path.Combine(directory, name), contents);
        return Path.Combine(directory, name);
    }
}

using System.Security.Cryptography;
using Store.Api.Tokens;
using Store.Protocol;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>
/// Parses etcd's --auth-token flag, which is either "simple" or
/// "jwt,pub-key=FILE,priv-key=FILE,sign-method=RS256,ttl=10m".
/// </summary>
static class AuthTokenFlags
{
    static readonly TimeSpan MaxTimeToLive = TimeSpan.FromDays(3650);

    public static readonly IReadOnlyList<Flag> All =
    [
        Text(
            "auth-token",
            "simple",
            "Type of authentication token: simple, or jwt,sign-method=RS256,pub-key=FILE,priv-key=FILE,ttl=5m."
        ),
        Number("auth-token-ttl", "300", "Time in seconds after which an unused simple token expires."),
    ];

    public static AuthTokenOptions Read(FlagValues flags)
    {
        // As in etcd, zero selects the default.
        var simple = flags["auth-token-ttl"].InRange(0, int.MaxValue) is > 0 and var seconds
            ? TimeSpan.FromSeconds(seconds)
            : new AuthTokenOptions().SimpleTimeToLive;
        return flags["auth-token"].Text.Split(',') switch
        {
            ["simple"] => new() { SimpleTimeToLive = simple },
            ["jwt", .. var options] => ParseJwtOptions(options) with { SimpleTimeToLive = simple },
            _ => throw Invalid(
                "must be simple, or jwt followed by options, such as"
                    + " jwt,sign-method=RS256,pub-key=FILE,priv-key=FILE,ttl=5m"
            ),
        };
    }

    static AuthTokenOptions ParseJwtOptions(IEnumerable<string> options)
    {
        var specified = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var option in options)
        {
            if (option.Split('=') is not [("pub-key" or "priv-key" or "sign-method" or "ttl") and var name, var value])
                throw Invalid($"'{option}' is not one of sign-method=, pub-key=, priv-key=, ttl=");
            if (!specified.TryAdd(name, value))
                throw Invalid($"{name} is specified more than once");
        }

        if (!specified.TryGetValue("sign-method", out var method))
            throw Invalid("jwt requires sign-method, for example sign-method=RS256");
        var tokenLifetime = specified.TryGetValue("ttl", out var ttl)
            ? GoDuration.Parse(ttl)
            : new AuthTokenOptions().SignedTimeToLive;
        if (tokenLifetime is not { } timeToLive || timeToLive <= TimeSpan.Zero || timeToLive > MaxTimeToLive)
            throw Invalid($"ttl must be a positive duration of at most 87600h, such as 10m, not '{ttl}'");
        return new()
        {
            Key = Load(method, specified.GetValueOrDefault("priv-key"), specified.GetValueOrDefault("pub-key")),
            SignedTimeToLive = timeToLive,
        };
    }

    static TokenKey Load(string method, string? privateKeyFile, string? publicKeyFile)
    {
        try
        {
            return new TokenKeyFiles(Contents(privateKeyFile), Contents(publicKeyFile)).Load(method);
        }
        catch (Exception e) when (e is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            throw Invalid(e.Message);
        }
        catch (Exception e)
            when (e
                    is CryptographicException
                        or ArgumentException
                        or FormatException
                        or Org.BouncyCastle.Security.SecurityUtilityException
            )
        {
            throw Invalid(
                $"{string.Join(" and ", new[] { privateKeyFile, publicKeyFile }.Where(file => file is not null))}"
                    + $" cannot be used for {method} ({e.Message})"
            );
        }
    }

    static byte[]? Contents(string? file) => file is null ? null : File.ReadAllBytes(file);

    static ConfigurationException Invalid(string reason) => new($"--auth-token: {reason}");
}

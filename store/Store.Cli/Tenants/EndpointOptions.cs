using System.CommandLine;
using Google.Protobuf;
using Store.Protocol;
using Store.Protocol.Tenants;
using Store.Tls;

namespace Store.Cli.Tenants;

/// <summary>The options that give a tenant its own TLS endpoint.</summary>
static class EndpointOptions
{
    public static readonly Option<bool> Remove = new("--remove-endpoint")
    {
        Description = "Remove the tenant's server names, certificate and client CA.",
    };

    public static readonly Option<bool> RemoveClientCA = new("--remove-client-ca")
    {
        Description = "Remove the client CA, so that clients of the endpoint authenticate with a password.",
    };

    static readonly Option<string[]> ServerNames = new("--server-name")
    {
        HelpName = "HOST",
        Description = "DNS name (SNI) of the tenant's own TLS endpoint. Can be repeated.",
    };

    static readonly Option<string> Certificate = File("--server-cert", "Certificate for the server names."),
        Key = File("--server-key", "Private key of the server certificate."),
        ClientCA = File("--client-ca", "CA bundle that verifies client certificates on the tenant's endpoint.");

    public static IReadOnlyList<Option> All { get; } = [ServerNames, Certificate, Key, ClientCA];

    /// <summary>Returns the new endpoint, an empty one to remove it, or <c>null</c> to leave it unchanged.</summary>
    /// <param name="current">The existing endpoint, whose server names and client CA are kept by default.</param>
    public static TenantEndpoint? Read(ParseResult parsed, TenantEndpoint? current)
    {
        var removesCA = parsed.GetValue(RemoveClientCA);
        var given = All.FirstOrDefault(option => IsSpecified(parsed, option)) ?? (removesCA ? RemoveClientCA : null);
        if (parsed.GetValue(Remove))
            return given is null ? new() : throw Conflict(Remove, given);
        if (given is null)
            return null;
        if (removesCA && IsSpecified(parsed, ClientCA))
            throw Conflict(RemoveClientCA, ClientCA);
        // The member replaces the endpoint as a whole and never returns the key, so every change needs the key pair.
        Option[] required = current is { ServerNames.Count: > 0 }
            ? [Certificate, Key]
            : [ServerNames, Certificate, Key];
        if (required.FirstOrDefault(option => !IsSpecified(parsed, option)) is { } missing)
            throw new ConfigurationException($"{missing.Name} is required with {given.Name}");
        return new()
        {
            ServerNames =
            {
                IsSpecified(parsed, ServerNames) ? parsed.GetRequiredValue(ServerNames) : [.. current!.ServerNames],
            },
            CertificatePem = Read(parsed, Certificate),
            KeyPem = Read(parsed, Key),
            ClientCaPem =
                IsSpecified(parsed, ClientCA) ? Read(parsed, ClientCA)
                : removesCA || current is null ? ByteString.Empty
                : current.ClientCaPem,
        };
    }

    static ConfigurationException Conflict(Option first, Option second) =>
        new($"{first.Name} cannot be combined with {second.Name}");

    static bool IsSpecified(ParseResult parsed, Option option) => parsed.GetResult(option) is { Implicit: false };

    /// <summary>Rejects an empty file, because an empty client CA would turn certificate authentication off.</summary>
    static ByteString Read(ParseResult parsed, Option<string> option)
    {
        try
        {
            return PemFile.Read(option.Name, parsed.GetRequiredValue(option)) is { Contents.Length: > 0 } file
                ? ByteString.CopyFrom(file.Contents)
                : throw new ConfigurationException($"{option.Name} must name a PEM file that is not empty");
        }
        catch (PemException exception)
        {
            throw new ConfigurationException(exception.Message);
        }
    }

    static Option<string> File(string name, string description) =>
        new(name) { HelpName = "FILE", Description = description };
}

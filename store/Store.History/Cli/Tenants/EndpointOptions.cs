using System.CommandLine;
using Google.Protobuf;
using Store.Net.Certificates;
using Store.Protocol;
using Store.Protocol.Tenants;

namespace Store.History.Cli.Tenants;

/// <summary>The options that give a tenant its own TLS endpoint.</summary>
static class EndpointOptions
{
    public static readonly Option<bool> Remove = new("--remove-endpoint")
    {
        Description = "Remove the tenant's server names, certificate and client CA.",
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
    public static TenantEndpoint? Read(ParseResult parsed)
    {
        var given = All.FirstOrDefault(option => IsSpecified(parsed, option));
        if (parsed.GetValue(Remove))
            return given is null
                ? new()
                : throw new ConfigurationException($"{Remove.Name} cannot be combined with {given.Name}");
        if (given is null)
            return null;
        if (All.FirstOrDefault(option => option != ClientCA && !IsSpecified(parsed, option)) is { } missing)
            throw new ConfigurationException(
                $"{missing.Name} is required with {given.Name}, because an endpoint is always set as a whole"
            );
        return new()
        {
            ServerNames = { parsed.GetRequiredValue(ServerNames) },
            CertificatePem = Read(parsed, Certificate),
            KeyPem = Read(parsed, Key),
            ClientCaPem = IsSpecified(parsed, ClientCA) ? Read(parsed, ClientCA) : ByteString.Empty,
        };
    }

    static bool IsSpecified(ParseResult parsed, Option option) => parsed.GetResult(option) is { Implicit: false };

    /// <summary>Rejects an empty file, because an empty client CA would turn certificate authentication off.</summary>
    static ByteString Read(ParseResult parsed, Option<string> option) =>
        PemFile.Read(option.Name, parsed.GetRequiredValue(option)) is { Contents.Length: > 0 } file
            ? ByteString.CopyFrom(file.Contents)
            : throw new ConfigurationException($"{option.Name} must name a PEM file that is not empty");

    static Option<string> File(string name, string description) =>
        new(name) { HelpName = "FILE", Description = description };
}

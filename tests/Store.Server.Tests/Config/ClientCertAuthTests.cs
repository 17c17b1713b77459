using Store.Config;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests that a member never verifies client certificates against the system's CAs by default.</summary>
public sealed class ClientCertAuthTests
{
    const string Client = "--cert-file=/c --key-file=/k --client-cert-auth",
        Peer = "--peer-cert-file=/c --peer-key-file=/k --peer-client-cert-auth",
        ClientUrl = "--listen-client-urls=https://127.0.0.1:1 --advertise-client-urls=https://127.0.0.1:1",
        PeerUrl = "--listen-peer-urls=https://127.0.0.1:2";

    [Theory]
    [InlineData("", $"{Client} {ClientUrl}")]
    [InlineData("", $"{Client} {ClientUrl} --peer-trusted-ca-file=/ca")]
    [InlineData("", $"{Client} --listen-metrics-urls=https://127.0.0.1:3")]
    [InlineData("", $"{Client} --listen-client-http-urls=https://127.0.0.1:3")]
    [InlineData("", $"--auto-tls --client-cert-auth {ClientUrl}")]
    [InlineData("peer-", $"{Peer} {PeerUrl}")]
    [InlineData("peer-", $"{Peer} {PeerUrl} --trusted-ca-file=/ca")]
    [InlineData("peer-", $"--peer-auto-tls --peer-client-cert-auth {PeerUrl}")]
    public void A_TLS_port_that_requires_certificates_needs_a_trusted_CA(string prefix, string flags) =>
        Assert.Contains(
            $"--{prefix}client-cert-auth requires --{prefix}trusted-ca-file",
            Assert.IsType<CommandLine.Invalid>(Parse(flags.Split(' '))).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData($"{Client} {ClientUrl} --trusted-ca-file=/ca")]
    [InlineData($"{Peer} {PeerUrl} --peer-trusted-ca-file=/ca")]
    [InlineData($"--auto-tls --peer-auto-tls {ClientUrl} {PeerUrl}")]
    [InlineData($"--auto-tls --client-cert-auth --trusted-ca-file=/ca {ClientUrl}")]
    [InlineData($"{Client} {Peer}")]
    public void A_member_with_a_trusted_CA_or_without_such_a_port_starts(string flags) =>
        Assert.IsType<CommandLine.Serve>(Parse(flags.Split(' ')));

    [Theory]
    [InlineData("client")]
    [InlineData("peer")]
    public void The_error_names_the_missing_key_of_a_configuration_file(string side)
    {
        using var files = new CertificateDirectory();
        var file = files.Write(
            "etcd.yaml",
            $$"""
            listen-{{side}}-urls: https://127.0.0.1:1
            advertise-client-urls: https://127.0.0.1:1
            {{side}}-transport-security: { cert-file: /c, key-file: /k, client-cert-auth: true }
            """
        );
        Assert.Contains(
            $"trusted-ca-file under {side}-transport-security",
            Assert.IsType<CommandLine.Invalid>(Parse(["--config-file", file])).Message,
            StringComparison.Ordinal
        );
    }

    static CommandLine Parse(string[] arguments) => CommandLine.Parse(arguments, _ => null);
}

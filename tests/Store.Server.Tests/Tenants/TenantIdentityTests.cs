using System.Net;
using Google.Protobuf;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Store.Net.Certificates;
using Store.Node.Memory;
using Store.Protocol.Tenants;
using Store.Rpc.FlowControl;
using Store.Rpc.Security;
using Store.State.Auth;
using Store.State.Keyspaces;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests how a connection is assigned its certificates and its flow control client.</summary>
public sealed class TenantIdentityTests
{
    readonly FlowController flow = new(new(), MemoryBudget.Default, 1 << 20, TimeProvider.System);
    readonly Dictionary<string, Tenant> tenants = [];

    [Fact]
    public void Endpoints_are_parsed_once_and_only_a_bounded_number_is_kept()
    {
        using var ca = new TestCA("tenants");
        for (var id = 1u; id <= 3; id++)
            Add(id, TenantEndpointTests.EndpointOf($"t{id}.test", ca, ca.Pem));
        var endpoints = new TenantEndpoints(tenants.GetValueOrDefault, NullLogger.Instance, capacity: 2);

        var first = endpoints.Find("t1.test")!;
        Assert.NotNull(first.Material);
        Assert.Same(first, endpoints.Find("t1.test"));
        Assert.Null(endpoints.Find("other.test"));
        Assert.Equal([2u, 3u], [endpoints.Find("t2.test")!.Id, endpoints.Find("t3.test")!.Id]);
        Assert.NotSame(first, endpoints.Find("t1.test"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("-----BEGIN CERTIFICATE-----\nAAAA")]
    [InlineData("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n")]
    [InlineData("-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n")]
    public void An_invalid_endpoint_has_no_certificates_instead_of_those_of_the_cluster(string pem)
    {
        using var ca = new TestCA("tenants");
        var invalid = ByteString.CopyFromUtf8(pem + " ");
        Add(1, new(TenantEndpointTests.EndpointOf("t1.test", ca, ca.Pem)) { CertificatePem = invalid });
        Add(2, new(TenantEndpointTests.EndpointOf("t2.test", ca, ca.Pem)) { KeyPem = invalid });
        Add(3, new(TenantEndpointTests.EndpointOf("t3.test", ca, ca.Pem)) { ClientCaPem = invalid });
        var endpoints = new TenantEndpoints(tenants.GetValueOrDefault, NullLogger.Instance);

        Assert.All([1u, 2u, 3u], id => Assert.Equal(new(id, null), endpoints.Find($"t{id}.test")));
    }

    [Theory]
    [InlineData(true, "root", "tenant 7")]
    [InlineData(true, "", "tenant 7")]
    [InlineData(true, null, "address 127.0.0.1")]
    [InlineData(false, "root", "certificate root")]
    public void A_new_connection_is_charged_only_to_an_identity_that_it_has_proved(
        bool isPinned,
        string? commonName,
        string client
    )
    {
        using var connection = Connect(isPinned, commonName);
        Assert.Equal(client, connection.CurrentClient.Name);
    }

    [Fact]
    public void Connections_and_tokens_of_a_tenant_are_one_client()
    {
        using ClientConnection first = Connect(false, "alice"),
            second = Connect(false, null);
        var share = flow.Tenants.GetOrAdd(7, TenantDirectory.Empty);
        second.SetAuthenticatedUser("token", "bob");
        Assert.True(first.TryJoin(share, maxConnections: 2) && second.TryJoin(share, maxConnections: 2));

        Assert.Same(share.Client, first.Memory.Client);
        Assert.Same(share.Client, second.Memory.Client);
        Assert.Same(share.Client, second.GetClient(new HeaderDictionary { ["token"] = "another" }));
    }

    void Add(uint id, TenantEndpoint endpoint) =>
        tenants[endpoint.ServerNames[0]] = new(
            new()
            {
                Id = id,
                Name = $"t{id}",
                Endpoint = endpoint,
            }
        );

    ClientConnection Connect(bool isPinned, string? commonName)
    {
        var connection = new DefaultConnectionContext { RemoteEndPoint = new IPEndPoint(IPAddress.Loopback, 1) };
        connection.Features.Set(isPinned ? new VirtualHost(7, null) : null);
        connection.Features.Set(commonName is null ? null : new ClientCertificateName(commonName));
        var clients = new ClientRegistry(flow.Scheduler, flow.Memory, TimeProvider.System)
        {
            FindShare = features => flow.Tenants.OfCertificate(features, AuthView.Initial),
        };
        return new(connection, clients);
    }
}

using Google.Protobuf;
using Google.Protobuf.Reflection;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Protocol.Tenants;
using Store.State.Keyspaces;
using Xunit;

namespace Store.State.Tests;

/// <summary>Walks the protocol, so that a new request or limit cannot be missing from a hand-written list.</summary>
public sealed class KeyspaceCompletenessTests
{
    static readonly ServiceDescriptor[] KeyServices =
    [
        KV.Descriptor,
        Protocol.V3lockpb.Lock.Descriptor,
        Protocol.V3electionpb.Election.Descriptor,
        HistoryService.Descriptor,
    ];

    [Fact]
    public void The_key_of_every_request_is_translated_to_the_keyspace_of_the_tenant()
    {
        var keyspace = new Keyspace(Keyspace.PrefixOf(1), leaseMask: 0);
        var key = Machine.Text("k");
        var fields = KeyServices
            .SelectMany(service => service.Methods)
            .SelectMany(method => method.InputType.Fields.InDeclarationOrder())
            .Where(each => each is { FieldType: FieldType.Bytes, Name: "key" or "range_end" or "name" })
            .ToList();

        Assert.NotEmpty(fields);
        Assert.All(fields, each =>
        {
            var request = each.ContainingType.Parser.ParseFrom(ByteString.Empty);
            each.Accessor.SetValue(request, key);
            keyspace.TranslateRequest(request);
            Assert.True(keyspace.ToStored(key).Equals(each.Accessor.GetValue(request)), each.FullName);
        });
    }

    [Fact]
    public void Every_limit_of_a_tenant_is_part_of_its_effective_limits()
    {
        var limits = new TenantLimits();
        foreach (var each in TenantLimits.Descriptor.Fields.InDeclarationOrder())
            each.Accessor.SetValue(limits, 1_000L + each.FieldNumber);

        Assert.Equal(limits, EffectiveLimits.Of(limits, cluster: null).ToMessage());
    }
}

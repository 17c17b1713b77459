using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.State.Auth;
using Store.State.Engine;
using Store.State.Keyspaces;
using Store.State.Links;
using Xunit;

namespace Store.State.Tests;

public sealed class MovingTenantTests
{
    static readonly ByteString Unbounded = Machine.Text("\0");

    readonly Machine machine = TenantSteps.Start();

    public MovingTenantTests()
    {
        machine.Run(new() { Incarnation = new() { Value = 5 } });
        foreach (var name in (string[])["blog", "shop", "wiki"])
        {
            machine.Create(name);
            machine.PutAs(name, "a");
        }
    }

    [Fact]
    public void Root_cannot_write_the_keys_of_a_tenant_that_has_moved()
    {
        var (before, key, after) = (KeyOf("blog"), KeyOf("shop"), KeyOf("wiki"));
        var nested = new RequestOp
        {
            RequestTxn = new() { Success = { new RequestOp { RequestPut = new() { Key = key } } } },
        };
        Command[] writes =
        [
            new() { Put = new() { Key = key } },
            new() { DeleteRange = new() { Key = key } },
            new()
            {
                DeleteRange = new() { Key = before, RangeEnd = after },
            },
            new()
            {
                DeleteRange = new() { Key = Unbounded, RangeEnd = Unbounded },
            },
            new() { Txn = new() { Success = { nested } } },
            new()
            {
                Restore = new()
                {
                    Key = key,
                    ToRevision = 1,
                    DeleteNew = true,
                },
            },
        ];
        Fence("shop");
        var revision = machine.View.Revision;

        Assert.All(writes, write => Assert.Equal(StoreError.TenantUnavailable, machine.As("root", write)));
        Assert.Equal(revision, machine.View.Revision);
    }

    [Fact]
    public void Root_can_write_next_to_a_tenant_that_has_moved_and_can_read_its_keys()
    {
        var moved = machine.Tenant("shop").Keys;
        var read = new RequestOp { RequestRange = new() { Key = KeyOf("shop") } };
        Command[] commands =
        [
            new() { Put = new() { Key = Machine.Text("a") } },
            new() { Put = new() { Key = KeyOf("blog") } },
            new()
            {
                DeleteRange = new() { Key = Unbounded, RangeEnd = moved.From },
            },
            new()
            {
                DeleteRange = new() { Key = moved.RangeEnd, RangeEnd = Unbounded },
            },
            new() { Txn = new() { Success = { read } } },
        ];
        Fence("shop");

        Assert.All(commands, command => Assert.Equal(StoreError.None, machine.As("root", command)));
    }

    /// <summary>A move copies the fields one by one, so it would silently drop a new one.</summary>
    [Fact]
    public void Every_field_of_a_tenant_moves_with_it_or_belongs_to_its_cluster()
    {
        string[] local =
        [
            "id",
            "name",
            "role_prefix",
            "lease_mask",
            "operation",
            "created_revision",
            "since",
            "completed_operations",
            "forgotten_until",
            "move_keys",
        ];
        var source = machine
            .Tenant("shop")
            .With(record =>
            {
                record.Limits = new() { MaxLeases = 7 };
                record.Endpoint = new() { ServerNames = { "shop.example.com" } };
                record.Owner = "team";
                record.Suspended = true;
                record.SuspendedByOwner = true;
            });
        var target = new AuthTable(new AppliedBatch());

        new TenantDefinitions(target, tenants: null!).Update(
            new Tenant(new() { Id = 9, Name = "copy" }),
            AuthStates.Of(AuthView.Initial, source),
            isMirror: true
        );

        Assert.All(TenantRecord.Descriptor.Fields.InDeclarationOrder().ExceptBy(local, each => each.Name), each =>
        {
            var value = each.Accessor.GetValue(source.Record);
            Assert.False(Equals(value, each.Accessor.GetValue(new TenantRecord())), $"this test must set {each.Name}");
            Assert.Equal(value, each.Accessor.GetValue(target.View.Tenants.Find("copy")!.Record));
        });
    }

    ByteString KeyOf(string tenant) => machine.Tenant(tenant).Keyspace.ToStored(Machine.Text("a"));

    void Fence(string tenant)
    {
        var fence = new Protocol.Replication.FenceRequest
        {
            Identity = new() { Epoch = 5, Tenant = machine.Tenant(tenant).Id },
            Attempt = new() { Link = 1, Number = 1 },
        };
        Assert.Equal(StoreError.None, machine.As("root", new() { Replication = new() { Fence = fence } }));
    }
}

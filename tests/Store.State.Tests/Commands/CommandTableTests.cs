using System.Reflection;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.State.Commands;
using Xunit;
using Operation = Store.Protocol.Replicated.Command.OperationOneofCase;

namespace Store.State.Tests;

/// <summary>Walks the command table. The lists of exceptions make each new exception a deliberate decision.</summary>
public sealed class CommandTableTests
{
    /// <summary>The commands that keep a cluster running in any state.</summary>
    static readonly Operation[] Local =
    [
        Operation.LeaseCheckpoint,
        Operation.Alarm,
        Operation.MemberAttributes,
        Operation.Finalize,
        Operation.Divergence,
        Operation.TokenGrant,
        Operation.TokenRevoke,
        Operation.DiskSpace,
        Operation.RevisionTime,
        Operation.Incarnation,
        Operation.NextSlice,
        Operation.Recovery,
    ];

    static IEnumerable<FieldDescriptor> OperationFields => Command.Descriptor.Oneofs.Single().Fields;

    static IEnumerable<Operation> All => OperationFields.Select(each => (Operation)each.FieldNumber);

    static IEnumerable<Operation> UsersAndRoles =>
        All.Where(each => each is >= Operation.AuthEnable and <= Operation.RoleRevokePermission).Except(Local);

    [Fact]
    public void Every_operation_has_exactly_one_row() =>
        Assert.Equal(All.Order(), CommandTable.Rows.Select(row => row.Operation).Order());

    [Fact]
    public void Every_column_is_required_and_every_row_fills_it()
    {
        foreach (var column in typeof(CommandType).GetProperties())
        {
            Assert.True(column.IsDefined(typeof(RequiredMemberAttribute)), $"{column.Name} has a default");
            Assert.All(CommandTable.Rows, row => Assert.NotNull(column.GetValue(row)));
        }
    }

    [Fact]
    public void Every_row_has_a_known_feature_level_and_fits_into_the_mask_of_applied_operations() =>
        Assert.All(CommandTable.Rows, row =>
        {
            Assert.InRange(row.FeatureLevel, Protocol.FeatureLevels.First, Protocol.FeatureLevels.Newest);
            Assert.InRange((int)row.Operation, 1, 63);
        });

    [Fact]
    public void A_command_of_a_feature_level_that_the_cluster_has_not_reached_is_not_proposed()
    {
        var (view, put) = (new Machine().View, Empty(Operation.Put));
        var row = CommandTable.TypeOf(put);

        Assert.Equal(StoreError.None, CommandTable.CheckProposal(view, put, row));
        Assert.Equal(
            StoreError.UnknownMethod,
            CommandTable.CheckProposal(view, put, row with { FeatureLevel = view.Cluster.FeatureLevel + 1 })
        );
    }

    [Fact]
    public void A_corrupt_cluster_applies_only_the_commands_that_write_no_keys() =>
        AssertExceptions([.. Local, .. UsersAndRoles, Operation.Trim], StoreError.CorruptCluster, machine =>
            machine.Run(
                new()
                {
                    Alarm = new()
                    {
                        Action = AlarmRequest.Types.AlarmAction.Activate,
                        MemberID = 1,
                        Alarm = AlarmType.Corrupt,
                    },
                }
            )
        );

    [Fact]
    public void A_fenced_cluster_applies_only_its_own_commands_and_those_of_links() =>
        AssertExceptions([.. Local, Operation.Replication], StoreError.ClusterFenced, machine =>
        {
            machine.Run(new() { Incarnation = new() { Value = 5 } });
            machine.Run(new() { Replication = new() { Join = new() { Site = "a" } } });
            machine.Run(new() { Replication = new() { FailOver = new() { Epoch = new() { Id = 5 } } } });
            var fence = new Protocol.Replication.FenceRequest
            {
                Identity = new() { Epoch = 5 },
                Attempt = new() { Link = 1, Number = 1 },
            };
            machine.Run(new() { Replication = new() { Fence = fence } });
        });

    [Fact]
    public void A_user_without_permissions_can_send_only_commands_that_are_checked_elsewhere()
    {
        // An empty transaction and a lease without keys need no permission, as in etcd.
        Operation[] harmless = [Operation.Txn, Operation.LeaseGrant, Operation.LeaseRevoke];
        Operation[] administrative = [Operation.Alarm, Operation.Finalize];
        AssertExceptions([.. Local.Except(administrative), .. harmless], StoreError.PermissionDenied, machine =>
        {
            machine.Run(new() { UserAdd = new() { Name = "root" } });
            machine.Run(new() { UserAdd = new() { Name = "alice" } });
            machine.Run(
                new()
                {
                    UserGrantRole = new() { User = "root", Role = "root" },
                }
            );
            machine.Run(new() { AuthEnable = new() });
        });
    }

    [Fact]
    public void A_sliced_command_does_not_delay_commands_for_other_keys_or_older_history()
    {
        Operation[] byKeys = [Operation.Put, Operation.DeleteRange, Operation.Txn];
        Operation[] byLease = [Operation.LeaseGrant, Operation.LeaseRevoke];
        AssertExceptions(
            [.. Local, .. UsersAndRoles, .. byKeys, .. byLease, Operation.Compaction, Operation.Trim],
            StoreError.KeysLocked,
            machine =>
            {
                machine.Put("a");
                machine.Put("b");
                var all = new DeleteRangeRequest { Key = Machine.Text("a"), RangeEnd = Machine.Text("c") };
                machine.Run(new() { DeleteRange = all, SliceKeys = 1 });
            }
        );
    }

    [Fact]
    public void A_command_that_has_options_but_no_operation_is_skipped()
    {
        var machine = new Machine();

        Assert.Equal(StoreError.UnknownMethod, machine.Run(new() { RequestId = 1, SliceKeys = 5 }).Error);
        Assert.Equal(machine.State.Applied, machine.State.LastSkippedIndex);
    }

    /// <summary>Requires that a prepared state rejects all but the listed operations with the error.</summary>
    static void AssertExceptions(Operation[] expected, StoreError error, Action<Machine> prepare) =>
        Assert.Equal(expected.Order(), All.Where(operation => Apply(operation, prepare) != error).Order());

    static StoreError Apply(Operation operation, Action<Machine> prepare)
    {
        var machine = new Machine();
        prepare(machine);
        var command = Empty(operation);
        command.Username = "alice";
        command.AuthRevision = machine.View.Auth.Revision;
        return machine.Run(command).Error;
    }

    static Command Empty(Operation operation)
    {
        var field = Command.Descriptor.FindFieldByNumber((int)operation);
        var command = new Command();
        field.Accessor.SetValue(command, field.MessageType.Parser.ParseFrom(ByteString.Empty));
        return command;
    }
}

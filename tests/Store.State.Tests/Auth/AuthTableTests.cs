using Xunit;
using PermissionType = Store.Protocol.Authpb.Permission.Types.Type;

namespace Store.State.Tests;

/// <summary>Tests users and roles as replicated state.</summary>
public class AuthTableTests
{
    [Fact]
    public void Enabling_authentication_requires_a_root_user_with_the_root_role()
    {
        var machine = new Machine();
        Assert.Equal(StoreError.RootUserNotExist, machine.Run(new() { AuthEnable = new() }).Error);
        machine.AddUser("root");
        Assert.Equal(StoreError.RootRoleNotExist, machine.Run(new() { AuthEnable = new() }).Error);
        machine.GrantRole("root", "root");
        Assert.Equal(StoreError.None, machine.Run(new() { AuthEnable = new() }).Error);
    }

    [Fact]
    public void Every_change_increments_the_auth_revision_except_AuthEnable_and_no_op_changes()
    {
        var machine = new Machine();
        Assert.Equal(1ul, machine.View.Auth.Revision);
        machine.AddUser("root", "root");
        Assert.Equal(3ul, machine.View.Auth.Revision);
        machine.GrantRole("root", "root");
        machine.AddUser("root");
        machine.Run(new() { AuthEnable = new() });
        Assert.Equal(3ul, machine.View.Auth.Revision);
        machine.RunAs("root", new() { AuthDisable = new() });
        Assert.Equal(4ul, machine.View.Auth.Revision);
    }

    [Fact]
    public void Users_roles_and_auth_settings_survive_a_restart()
    {
        var machine = AuthMachine.CreateWithAuth();
        var (before, hash) = (machine.View.Auth, machine.View.StateHash);
        machine.Reopen();
        var after = machine.View.Auth;
        Assert.Equal(
            (before.Enabled, before.Revision, before.EnabledSince, hash),
            (after.Enabled, after.Revision, after.EnabledSince, machine.View.StateHash)
        );
        Assert.Equal(
            before.UsersInOrder.Select(user => user.ToMessage()),
            after.UsersInOrder.Select(user => user.ToMessage())
        );
        Assert.Equal(
            before.RolesInOrder.Select(role => role.ToMessage()),
            after.RolesInOrder.Select(role => role.ToMessage())
        );
        Assert.Equal(
            StoreError.PermissionDenied,
            machine.RunAs("reader", new() { Put = new() { Key = Machine.Text("b") } })
        );
    }

    [Fact]
    public void A_deleted_role_is_removed_from_its_users()
    {
        var machine = AuthMachine.CreateWithAuth();
        machine.RunAs("root", new() { RoleDelete = new() { Role = "writes" } });
        Assert.Empty(machine.View.Auth.Users["writer"].Roles);
        machine.RunAs("root", new() { RoleAdd = new() { Name = "writes" } });
        Assert.Equal(
            StoreError.PermissionDenied,
            machine.RunAs("writer", new() { Put = new() { Key = Machine.Text("b") } })
        );
    }

    /// <summary>
    /// If an earlier permission has the same start key but a different range end, etcd adds a duplicate instead of
    /// replacing the matching permission. In this store, granting read access must replace the existing write access.
    /// </summary>
    [Fact]
    public void A_permission_for_the_same_range_is_replaced()
    {
        var machine = new Machine();
        machine.AddRole("r");
        machine.GrantPermission("r", PermissionType.Read, "a", "m");
        machine.GrantPermission("r", PermissionType.Readwrite, "a", "z");
        machine.GrantPermission("r", PermissionType.Read, "a", "z");
        Assert.Equal(
            [PermissionType.Read, PermissionType.Read],
            machine.View.Auth.Roles["r"].Permissions.Select(each => each.Type)
        );
    }

    /// <summary>
    /// Each change rewrites the whole role. Applying 1,000 changes in one batch would need 1 GB of memory, and so would
    /// replaying them after every restart.
    /// </summary>
    [Fact]
    public void Changes_to_a_large_role_are_applied_in_small_batches()
    {
        var machine = new Machine();
        machine.AddRole("r");
        machine.GrantPermission("r", PermissionType.Read, new string('k', 1_000_000));
        var next = machine.State.Applied.Value + 1;
        var entries = Enumerable
            .Range(0, 50)
            .Select(i =>
                Machine.Entry(
                    next + (ulong)i,
                    new()
                    {
                        RoleGrantPermission = new()
                        {
                            Name = "r",
                            Perm = new() { Key = Machine.Text($"{i}") },
                        },
                    }
                )
            )
            .ToList();
        Assert.InRange(machine.State.Apply(entries, maxChanges: 1_000).Count, 1, 10);
    }

    [Fact]
    public void A_password_change_user_deletion_or_AuthDisable_invalidates_a_login()
    {
        var machine = AuthMachine.CreateWithAuth();
        var login = machine.View.Auth.Revision;
        machine.RunAs("root", new() { UserAdd = new() { Name = "other" } });
        Assert.True(machine.View.Auth.IsAuthenticated("writer", login));
        machine.RunAs(
            "root",
            new()
            {
                UserChangePassword = new() { Name = "writer", Hash = Machine.Text("new") },
            }
        );
        Assert.False(machine.View.Auth.IsAuthenticated("writer", login));
        Assert.True(machine.View.Auth.IsAuthenticated("reader", login));
        machine.RunAs("root", new() { UserDelete = new() { Name = "reader" } });
        Assert.False(machine.View.Auth.IsAuthenticated("reader", login));
        machine.RunAs("root", new() { AuthDisable = new() });
        machine.Run(new() { AuthEnable = new() });
        Assert.False(machine.View.Auth.IsAuthenticated("root", login));
    }
}

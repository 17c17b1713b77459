using System.Diagnostics;
using Store.Protocol.Etcdserverpb;
using Store.State.Auth;
using Store.State.Leases;
using Xunit;
using PermissionType = Store.Protocol.Authpb.Permission.Types.Type;

namespace Store.State.Tests;

/// <summary>Tests the permission checks that the state machine performs when it applies commands.</summary>
public class AuthorizationTests
{
    [Theory]
    [InlineData("", StoreError.UserNotFound)]
    [InlineData("unknown", StoreError.UserEmpty)]
    public void An_anonymous_lookup_of_a_user_fails_as_in_etcd(string name, StoreError expected)
    {
        var auth = AuthView.Initial with { Enabled = true };

        Assert.Equal(
            expected,
            Authorization.Check(auth, Credentials.Anonymous, RequiredAccess.ReadUser(name), _ => null)
        );
    }

    [Fact]
    public void Anonymous_requests_are_allowed_while_authentication_is_disabled() =>
        Assert.Equal(StoreError.None, new Machine().Put("a").Error);

    [Fact]
    public void Anonymous_requests_are_denied_while_authentication_is_enabled()
    {
        var machine = AuthMachine.CreateWithAuth();
        Assert.Equal(StoreError.UserEmpty, machine.Put("a").Error);
        Assert.Equal(StoreError.UserEmpty, machine.Delete("a").Error);
        Assert.Equal(
            StoreError.UserEmpty,
            machine.Run(new() { Txn = new() { Success = { AuthMachine.Get("a") } } }).Error
        );
        Assert.Equal(StoreError.UserEmpty, machine.Run(new() { AuthDisable = new() }).Error);
        Assert.Equal("", machine.Dump());
    }

    [Fact]
    public void A_user_is_restricted_to_the_granted_permissions()
    {
        var machine = AuthMachine.CreateWithAuth();
        Assert.Equal(StoreError.None, machine.RunAs("writer", new() { Put = new() { Key = Machine.Text("b") } }));
        Assert.Equal(
            StoreError.PermissionDenied,
            machine.RunAs("writer", new() { Put = new() { Key = Machine.Text("c") } })
        );
        Assert.Equal(
            StoreError.PermissionDenied,
            machine.RunAs("reader", new() { Put = new() { Key = Machine.Text("b") } })
        );
        Assert.Equal(
            StoreError.None,
            machine.RunAs(
                "writer",
                new()
                {
                    DeleteRange = new() { Key = Machine.Text("a"), RangeEnd = Machine.Text("c") },
                }
            )
        );
        Assert.Equal(
            StoreError.PermissionDenied,
            machine.RunAs(
                "writer",
                new()
                {
                    DeleteRange = new() { Key = Machine.Text("a"), RangeEnd = Machine.Text("d") },
                }
            )
        );
        Assert.Equal(
            StoreError.PermissionDenied,
            machine.RunAs(
                "writer",
                new()
                {
                    DeleteRange = new() { Key = Machine.Text("a"), RangeEnd = Machine.Text("\0") },
                }
            )
        );
    }

    /// <summary>A write that returns the previous value also reads the key.</summary>
    [Fact]
    public void Previous_values_require_read_permission()
    {
        var machine = AuthMachine.CreateWithAuth();
        Assert.Equal(
            StoreError.PermissionDenied,
            machine.RunAs(
                "writer",
                new()
                {
                    Put = new() { Key = Machine.Text("b"), PrevKv = true },
                }
            )
        );
        Assert.Equal(
            StoreError.PermissionDenied,
            machine.RunAs(
                "writer",
                new()
                {
                    DeleteRange = new() { Key = Machine.Text("b"), PrevKv = true },
                }
            )
        );
        Assert.Equal(
            StoreError.PermissionDenied,
            machine.RunAs("writer", new() { Txn = new() { Success = { AuthMachine.Put("b", prevKv: true) } } })
        );
    }

    /// <summary>
    /// Covers CVE-2026-33343 and the unauthorized read through prev_kv in a nested put (etcd 3.6.11). Both branches of
    /// a transaction are checked at every depth, whether or not they are executed.
    /// </summary>
    [Fact]
    public void Nested_transactions_do_not_bypass_permission_checks()
    {
        var machine = AuthMachine.CreateWithAuth();
        TxnRequest[] hidden =
        [
            new() { Success = { AuthMachine.Put("x") } },
            new() { Failure = { AuthMachine.Put("x") } },
            new() { Success = { AuthMachine.Get("b") } },
            new() { Failure = { AuthMachine.Put("b", prevKv: true) } },
            new() { Compare = { new Compare { Key = Machine.Text("b") } } },
        ];
        foreach (var txn in hidden)
        {
            var deep = new TxnRequest
            {
                Success =
                {
                    AuthMachine.Put("a"),
                    new RequestOp { RequestTxn = new() { Failure = { new RequestOp { RequestTxn = txn } } } },
                },
            };
            Assert.Equal(StoreError.PermissionDenied, machine.RunAs("writer", new() { Txn = txn }));
            Assert.Equal(StoreError.PermissionDenied, machine.RunAs("writer", new() { Txn = deep }));
        }
        Assert.Equal("", machine.Dump());
    }

    /// <summary>
    /// Covers CVE-2026-33413, in which etcd did not check permissions for some administrative requests.
    /// </summary>
    [Fact]
    public void Only_root_can_run_administrative_commands()
    {
        var machine = AuthMachine.CreateWithAuth();
        Protocol.Replicated.Command[] commands =
        [
            new() { Compaction = new() { Revision = 1 } },
            new()
            {
                Alarm = new() { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace },
            },
            new() { UserAdd = new() { Name = "x" } },
            new() { RoleAdd = new() { Name = "x" } },
            new() { AuthDisable = new() },
            new() { UserDelete = new() { Name = "writer" } },
            new() { UserChangePassword = new() { Name = "root" } },
            new()
            {
                UserGrantRole = new() { User = "writer", Role = "root" },
            },
        ];
        foreach (var command in commands)
            Assert.Equal(StoreError.PermissionDenied, machine.RunAs("writer", command));
        Assert.Equal(StoreError.None, machine.RunAs("root", commands[2]));
    }

    [Fact]
    public void Using_a_lease_requires_write_permission_for_all_of_its_keys()
    {
        var machine = AuthMachine.CreateWithAuth();
        Assert.Equal(
            StoreError.None,
            machine.RunAs(
                "writer",
                new()
                {
                    LeaseGrant = new() { ID = 7, TTL = 60 },
                }
            )
        );
        Assert.Equal(
            StoreError.None,
            machine.RunAs(
                "writer",
                new()
                {
                    Put = new() { Key = Machine.Text("b"), Lease = 7 },
                }
            )
        );
        Assert.Equal(StoreError.PermissionDenied, machine.RunAs("reader", new() { LeaseRevoke = new() { ID = 7 } }));
        Assert.Equal(
            StoreError.None,
            machine.RunAs(
                "root",
                new()
                {
                    Put = new() { Key = Machine.Text("x"), Lease = 7 },
                }
            )
        );
        Assert.Equal(StoreError.PermissionDenied, machine.RunAs("writer", new() { LeaseRevoke = new() { ID = 7 } }));
        Assert.Equal(
            StoreError.PermissionDenied,
            machine.RunAs(
                "writer",
                new()
                {
                    Put = new() { Key = Machine.Text("a"), Lease = 7 },
                }
            )
        );
        Assert.Equal(
            StoreError.PermissionDenied,
            machine.RunAs("writer", new() { Txn = new() { Success = { AuthMachine.Put("a", lease: 7) } } })
        );
    }

    /// <summary>When a lease expires, the leader proposes its revocation without a user name.</summary>
    [Fact]
    public void Internal_commands_do_not_require_a_user()
    {
        var machine = AuthMachine.CreateWithAuth();
        machine.RunAs(
            "root",
            new()
            {
                LeaseGrant = new() { ID = 7, TTL = 60 },
            }
        );
        machine.RunAs(
            "root",
            new()
            {
                Put = new() { Key = Machine.Text("x"), Lease = 7 },
            }
        );
        Assert.Equal(StoreError.None, machine.Revoke(7).Error);
        Assert.Equal("", machine.Dump());
    }

    /// <summary>Any user with write access can attach this many keys to a lease and renew it constantly.</summary>
    [Fact]
    public void The_cost_of_a_permission_check_is_not_proportional_to_the_keys_of_a_lease()
    {
        const int FewKeys = 10;
        const int ManyKeys = 50_000;
        var auth = AuthMachine.CreateWithAuth().View.Auth;
        var proportional = FastestBatch(FewKeys) * (ManyKeys / FewKeys);
        Assert.InRange(FastestBatch(ManyKeys), 0, proportional / 50);

        // Load on the machine interrupts some of the short batches, but not all of them.
        long FastestBatch(int keys)
        {
            var lease = new LeaseInfo(new(7), grantedSeconds: 60, remainingSeconds: 0);
            for (var i = 0; i < keys; i++)
                lease.Attach(Machine.Text($"b{i}").ToByteArray());
            var required = RequiredAccess.WriteLease(lease.Id);
            var fastest = long.MaxValue;
            for (var batch = 0; batch < 100; batch++)
            {
                var start = Stopwatch.GetTimestamp();
                for (var i = 0; i < 10; i++)
                    Assert.Equal(
                        StoreError.None,
                        Authorization.Check(auth, new("writer", auth.Revision), required, _ => lease)
                    );
                fastest = Math.Min(fastest, Stopwatch.GetTimestamp() - start);
            }
            return fastest;
        }
    }

    /// <summary>The server admits a put, the permission is revoked, and then the put is applied.</summary>
    [Fact]
    public void A_command_admitted_before_a_permission_change_is_rejected_when_applied_after_it()
    {
        var machine = AuthMachine.CreateWithAuth();
        var revision = machine.View.Auth.Revision;
        machine.RunAs(
            "root",
            new()
            {
                RoleRevokePermission = new()
                {
                    Role = "writes",
                    Key = Machine.Text("a"),
                    RangeEnd = Machine.Text("c"),
                },
            }
        );
        var late = machine.Run(
            new()
            {
                Username = "writer",
                AuthRevision = revision,
                Put = new() { Key = Machine.Text("b") },
            }
        );
        Assert.Equal(StoreError.AuthRevisionOld, late.Error);
        Assert.Equal(
            StoreError.PermissionDenied,
            machine.RunAs("writer", new() { Put = new() { Key = Machine.Text("b") } })
        );
    }

    /// <summary>Covers GHSA-xg4h-6gfc-h4m8: permission for one key does not extend to the keys after it.</summary>
    [Fact]
    public void Permission_for_one_key_does_not_cover_a_range_that_starts_at_that_key()
    {
        var machine = AuthMachine.CreateWithAuth();
        machine.RunAs("root", new() { RoleAdd = new() { Name = "one" } });
        machine.RunAs(
            "root",
            new()
            {
                RoleGrantPermission = new()
                {
                    Name = "one",
                    Perm = new() { PermType = PermissionType.Read, Key = Machine.Text("k") },
                },
            }
        );
        machine.RunAs(
            "root",
            new()
            {
                UserGrantRole = new() { User = "reader", Role = "one" },
            }
        );
        var auth = machine.View.Auth;
        StoreError CheckRead(string end) =>
            Authorization.Check(
                auth,
                new("reader", auth.Revision),
                RequiredAccess.Read(Machine.Text("k"), Machine.Text(end)),
                _ => null
            );
        Assert.Equal(StoreError.None, CheckRead(""));
        Assert.Equal(StoreError.PermissionDenied, CheckRead("\0"));
        Assert.Equal(StoreError.PermissionDenied, CheckRead("z"));
    }
}

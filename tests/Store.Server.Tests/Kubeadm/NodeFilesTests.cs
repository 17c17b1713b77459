using Store.Kubeadm;
using Store.Migrate;
using Store.Storage.Files;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Interrupts the file changes of a kubeadm migration before each disk operation.</summary>
public sealed class NodeFilesTests : IDisposable
{
    readonly string root = Directory.CreateTempSubdirectory("kubeadm-").FullName;

    string Data => Path.Combine(root, "data");

    NodeFiles Files => new(root, Data);

    MigrationPlan Plan => KubeadmSamples.Plan(Data);

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [Tier2]
    public void After_a_crash_at_any_point_either_direction_ends_on_the_right_data(bool crashesInRollback, bool resumes)
    {
        var crashes = 0;
        while (true)
        {
            Prepare();
            if (crashesInRollback)
                Replace();
            if (!CrashAfter(crashes++, crashesInRollback ? RollBack : Replace))
                break;
            Assert.True(
                Files.Stage != NodeStage.Preparing || Active() == "old",
                "the old server would start on other data"
            );
            Assert.True(
                Files.Stage != NodeStage.Bridged || Active() == "new",
                "the new server would start on other data"
            );

            if (!resumes)
                RollBack();
            else if (Files.Stage == NodeStage.Replacing)
                Replace();

            Assert.NotEqual(NodeStage.Replacing, Files.Stage);
            Assert.Equal(Files.Stage == NodeStage.Bridged ? "new" : "old", Active());
            Assert.Single(Directory.GetFiles(Data, "old", SearchOption.AllDirectories));
        }
        Assert.True(crashes > 5, $"only {crashes} operations were interrupted");
    }

    [Fact]
    public void No_server_can_create_its_directory_between_the_old_and_the_new_data()
    {
        Prepare();

        Files.SetAsideOldData(Plan);

        Assert.ThrowsAny<IOException>(() => Directory.CreateDirectory(Path.Combine(Data, "member", "snap")));
    }

    [Fact]
    public void The_node_remembers_the_etcd_image_after_the_migration()
    {
        Prepare();

        Replace();
        Files.RemovePlan();

        Assert.Equal(KubeadmSamples.Etcd, Files.PreviousEtcdImage);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void After_a_crash_at_any_point_a_snapshot_replaces_the_data_and_keeps_it(bool isLost)
    {
        var (crashes, hasCrashed) = (0, true);
        while (hasCrashed)
        {
            Prepare();
            if (isLost)
                Directory.Delete(Path.Combine(Data, "member"), recursive: true);
            hasCrashed = CrashAfter(crashes++, () => Files.ReplaceData(Plan));

            if (Files.HasStagedData)
                Files.ReplaceData(Plan);

            Assert.Equal("new", Active());
            Assert.Equal(isLost ? 0 : 1, Directory.GetFiles(Data, "old", SearchOption.AllDirectories).Length);
        }
    }

    [Fact]
    public void A_plan_survives_an_unmounted_disk_but_not_kubeadm_reset()
    {
        Prepare();
        Files.WritePod(TemporaryPod.Bridge(Plan, new(Plan.Manifest)));
        Assert.False(Files.IsAbandoned());

        Directory.Delete(Data, recursive: true);
        Assert.Throws<MigrationException>(() => Files.IsAbandoned());

        Directory.Delete(Path.Combine(root, "manifests"), recursive: true);
        Assert.True(Files.IsAbandoned());
    }

    public void Dispose() => Directory.Delete(root, recursive: true);

    void Prepare()
    {
        Directory.Delete(root, recursive: true);
        Directory.CreateDirectory(Path.Combine(root, "manifests"));
        Files.WritePod(NodeFiles.EtcdPod, Plan.Manifest);
        Files.WritePlan(Plan);
        foreach (var (directory, name) in (ValueTuple<string, string>[])[(Data, "old"), (Files.Staged, "new")])
            File.WriteAllText(
                Path.Combine(Directory.CreateDirectory(Path.Combine(directory, "member")).FullName, name),
                ""
            );
        Files.MarkCopyVerified();
    }

    void Replace()
    {
        Files.Idle(NodeFiles.EtcdPod, Plan);
        Files.SetAsideOldData(Plan);
        Files.OpenGate(TemporaryPod.Bridge(Plan, new(Plan.Manifest)));
    }

    void RollBack() => Files.RestoreOldData(Plan);

    string Active() => Path.GetFileName(Assert.Single(Directory.GetFiles(Path.Combine(Data, "member"))));

    /// <summary>Returns <c>false</c> if the action completed within the given number of disk operations.</summary>
    static bool CrashAfter(int operations, Action action)
    {
        Disk.BeforeOperation.Value = () =>
        {
            if (operations-- == 0)
                throw new OperationCanceledException();
        };
        try
        {
            action();
            return false;
        }
        catch (OperationCanceledException)
        {
            return true;
        }
        finally
        {
            Disk.BeforeOperation.Value = null;
        }
    }
}

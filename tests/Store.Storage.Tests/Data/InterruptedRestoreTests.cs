using Store.Protocol;
using Store.State.EtcdFormat;
using Store.Storage.Data;
using Store.Storage.Import;
using Xunit;

namespace Store.Storage.Tests;

public sealed class InterruptedRestoreTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("interrupted-restore-");

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public void A_new_member_cannot_claim_a_partly_restored_directory()
    {
        var owner = new DataOwner(1, new(1));
        Assert.Throws<OperationCanceledException>(() =>
            StagedDataDirectory.Create(
                _ => throw new OperationCanceledException(),
                directory.FullName,
                walDirectory: null,
                owner,
                new(0, null, [], null),
                RestoreOptions.Default
            )
        );

        using (var data = DataDirectory.Open(directory.FullName))
            Assert.Equal(
                ExitCode.DataIncompatible,
                Assert.Throws<StorageException>(() => data.Initialize(owner)).ExitCode
            );

        // Repeating the restore clears the directory.
        Assert.False(SnapshotRestore.IsRestored(directory.FullName, walDirectory: null, owner));
        Assert.Empty(directory.GetFileSystemInfos());
    }
}

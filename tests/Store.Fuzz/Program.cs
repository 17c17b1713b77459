using Store.Fuzz;

switch (args)
{
    case ["list"]:
        Console.WriteLine(string.Join('\n', FuzzTarget.All.Select(target => target.Name)));
        return 0;
    case ["instrument", var directory]:
        Coverage.Instrument(directory);
        return 0;
    case ["fuzz", var name, var directory, var seconds]:
        // Create the counters first, because instrumented code uses them even in static constructors.
        var coverage = new Coverage();
        return new Campaign(
            FuzzTarget.Named(name),
            coverage,
            directory,
            TimeSpan.FromSeconds(int.Parse(seconds))
        ).Run();
    case ["replay", var findings, .. var names]:
        return Replay.Run(findings, names.Length > 0 ? names.Select(FuzzTarget.Named) : FuzzTarget.All);
    default:
        await Console.Error.WriteLineAsync(
            """
            Usage:
              Store.Fuzz list                              Print the names of the targets.
              Store.Fuzz instrument DIRECTORY              Add coverage counters to a copy of this program.
              Store.Fuzz fuzz TARGET DIRECTORY SECONDS     Fuzz one target; `make fuzz` sets this up.
              Store.Fuzz replay DIRECTORY [TARGET...]      Run the seeds, and the inputs in DIRECTORY/TARGET.
            """
        );
        return 2;
}

#!/usr/bin/env escript
%% The workloads of workloads.ts with bare processes. Each line of the input is a time in milliseconds. It works that
%% long, and prints how much it has done. A wrong result fails its match, which ends the program.
-mode(compile).

main([Workload]) -> serve(batch(Workload)).

serve(Batch) ->
    case io:fread("", "~d") of
        {ok, [Milliseconds]} ->
            io:format("~b~n", [repeat(Batch, erlang:monotonic_time(millisecond) + Milliseconds, 0)]),
            serve(Batch);
        eof -> ok
    end.

repeat(Batch, End, Done) ->
    case erlang:monotonic_time(millisecond) < End of
        true -> repeat(Batch, End, Done + Batch());
        false -> Done
    end.

batch("pingPong") ->
    Pong = spawn_link(fun pong/0),
    fun() -> 1000 = ping(Pong, 1000, 0) end;
batch("ring") ->
    First = lists:foldl(fun(_, Next) -> spawn_link(fun() -> pass(Next) end) end, self(), lists:seq(2, 100)),
    fun() -> [First ! 1 || _ <- lists:seq(1, 100)], 10000 = join(100, 0) end;
batch("skynet") ->
    fun() -> fork(fun() -> skynet(0, 1000) end), 499500 = join(1, 0), 1111 end;
batch("fib") ->
    fun() -> fork(fun() -> fib(16) end), 987 = join(1, 0), 3193 end.

ping(_, 0, Count) -> Count;
ping(Pong, Left, Count) -> Pong ! {self(), Count}, receive Next -> ping(Pong, Left - 1, Next) end.

pong() -> receive {From, Count} -> From ! Count + 1, pong() end.

pass(Next) -> receive Hops -> Next ! Hops + 1, pass(Next) end.

skynet(From, 1) -> From;
skynet(From, Size) ->
    Part = Size div 10,
    [fork(fun() -> skynet(From + I * Part, Part) end) || I <- lists:seq(0, 9)],
    join(10, 0).

fib(N) when N < 2 -> N;
fib(N) -> fork(fun() -> fib(N - 1) end), fork(fun() -> fib(N - 2) end), join(2, 0).

fork(Work) -> Parent = self(), spawn(fun() -> Parent ! Work() end).

join(0, Sum) -> Sum;
join(Left, Sum) -> receive Value -> join(Left - 1, Sum + Value) end.

//! This program lets ./tinykv clients call the crate tikv-client. ../../README.md describes its
//! commands.
//!
//! Usage: driver raw|txn ADDRESS

use std::io::{stdin, stdout, BufRead, Write};

use tikv_client::{
    BoundRange, CheckLevel, Key, KvPair, RawClient, Result, Transaction, TransactionClient,
    TransactionOptions,
};

type Word = Vec<u8>;

/// Stands for a missing value or for the open end of a range.
const NONE: &[u8] = b"-";

#[tokio::main]
async fn main() -> Result<()> {
    let arguments: Vec<String> = std::env::args().collect();
    if arguments[1] == "raw" {
        let client = RawClient::new(vec![&arguments[2]]).await?;
        for (command, words) in commands() {
            answer(run_raw(&client, &command, words).await);
        }
        return Ok(());
    }
    let client = TransactionClient::new(vec![&arguments[2]]).await?;
    let mut txn = None;
    for (command, words) in commands() {
        answer(match options(&command) {
            Some(options) => client.begin_with_options(options).await.map(|new| {
                txn = Some(new);
                vec![]
            }),
            None => run_txn(txn.as_mut().expect("a transaction"), &command, words).await,
        });
    }
    Ok(())
}

async fn run_raw(client: &RawClient, command: &str, words: Vec<Word>) -> Result<Vec<Word>> {
    let word = |place: usize| words[place].clone();
    let (range, limit) = (|| range_of(&words), || number(&words[2]));
    match command {
        "get" => return Ok(vec![or_none(client.get(word(0)).await?)]),
        "batch-get" => return Ok(pairs(client.batch_get(words).await?)),
        "scan" => return Ok(pairs(client.scan(range(), limit()).await?)),
        "scan-reverse" => return Ok(pairs(client.scan_reverse(range(), limit()).await?)),
        "scan-keys" => return Ok(keys(client.scan_keys(range(), limit()).await?)),
        "swap" => {
            let (atomic, expected) = (client.with_atomic_for_cas(), optional(&words[1]));
            let (previous, swapped) = atomic.compare_and_swap(word(0), expected, word(2)).await?;
            return Ok(vec![swapped.to_string().into(), or_none(previous)]);
        }
        "ttl" => {
            let seconds = client.get_key_ttl_secs(word(0)).await?;
            return Ok(vec![or_none(seconds.map(|left| left.to_string().into()))]);
        }
        "put" => client.put(word(0), word(1)).await?,
        "put-ttl" => {
            let seconds = number(&words[2]).into();
            client.put_with_ttl(word(0), word(1), seconds).await?
        }
        "delete" => client.delete(word(0)).await?,
        "batch-put" => {
            let pair = |two: &[Word]| (two[0].clone(), two[1].clone());
            client.batch_put(words.chunks(2).map(pair)).await?
        }
        "batch-delete" => client.batch_delete(words).await?,
        "delete-range" => client.delete_range(range()).await?,
        _ => panic!("unknown command {command}"),
    }
    Ok(vec![])
}

async fn run_txn(txn: &mut Transaction, command: &str, words: Vec<Word>) -> Result<Vec<Word>> {
    let word = |place: usize| words[place].clone();
    let (range, limit) = (|| range_of(&words), || number(&words[2]));
    match command {
        "get" => return Ok(vec![or_none(txn.get(word(0)).await?)]),
        "batch-get" => return Ok(pairs(txn.batch_get(words).await?)),
        "scan" => return Ok(pairs(txn.scan(range(), limit()).await?)),
        "scan-reverse" => return Ok(pairs(txn.scan_reverse(range(), limit()).await?)),
        "scan-keys" => return Ok(keys(txn.scan_keys(range(), limit()).await?)),
        "put" => txn.put(word(0), word(1)).await?,
        "insert" => txn.insert(word(0), word(1)).await?,
        "delete" => txn.delete(word(0)).await?,
        "lock" => txn.lock_keys(words).await?,
        "commit" => drop(txn.commit().await?),
        "rollback" => txn.rollback().await?,
        _ => panic!("unknown command {command}"),
    }
    Ok(vec![])
}

/// Returns the options of the transaction that a command begins, if it does so.
fn options(command: &str) -> Option<TransactionOptions> {
    let options = match command {
        "begin" => TransactionOptions::new_optimistic(),
        "begin-one-phase" => TransactionOptions::new_optimistic().try_one_pc(),
        "begin-async" => TransactionOptions::new_optimistic().use_async_commit(),
        "begin-pessimistic" => TransactionOptions::default(),
        _ => return None,
    };
    Some(options.drop_check(CheckLevel::None))
}

/// Announces that the client is connected, and returns the commands with their words.
fn commands() -> impl Iterator<Item = (String, Vec<Word>)> {
    answer(Ok(vec![]));
    stdin().lock().split(b'\n').map(|line| {
        let line = line.expect("a line");
        let mut words = line.split(|byte| *byte == b' ').map(Word::from);
        let command = String::from_utf8(words.next().expect("a command")).expect("text");
        (command, words.collect())
    })
}

fn answer(result: Result<Vec<Word>>) {
    let mut line = match result {
        Ok(words) => [vec![b"ok".to_vec()], words].concat().join(&b' '),
        Err(error) => format!("error {:?}", error.to_string()).into(),
    };
    line.push(b'\n');
    stdout().write_all(&line).expect("a reader");
}

fn range_of(words: &[Word]) -> BoundRange {
    (words[0].clone(), optional(&words[1])).into()
}

fn number(word: &[u8]) -> u32 {
    String::from_utf8_lossy(word).parse().expect("a number")
}

fn optional(word: &[u8]) -> Option<Word> {
    (word != NONE).then(|| word.into())
}

fn or_none(value: Option<Word>) -> Word {
    value.unwrap_or(NONE.into())
}

fn keys(found: impl IntoIterator<Item = Key>) -> Vec<Word> {
    found.into_iter().map(Word::from).collect()
}

fn pairs(found: impl IntoIterator<Item = KvPair>) -> Vec<Word> {
    let words = |KvPair(key, value)| [key.into(), value];
    found.into_iter().flat_map(words).collect()
}

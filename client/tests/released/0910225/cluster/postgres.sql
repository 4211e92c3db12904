--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: check_epoch(bigint); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.check_epoch(own bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
    perform from fence where epoch = own for share;
    if not found then
        raise exception 'epoch % has ended: another coordinator is the leader', own;
    end if;
end $$;


--
-- Name: instr(text, text); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.instr(text, text) RETURNS integer
    LANGUAGE sql IMMUTABLE
    AS $_$select strpos($1, $2)$_$;


SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: account; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.account (
    key bytea NOT NULL,
    body bytea NOT NULL
);


--
-- Name: act; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.act (
    number bigint NOT NULL,
    at bigint NOT NULL,
    by bytea NOT NULL,
    what text NOT NULL,
    scientist bytea
);


--
-- Name: called; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.called (
    unit bigint NOT NULL,
    host bigint NOT NULL
);


--
-- Name: dispute; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.dispute (
    unit bigint NOT NULL,
    due_at bigint,
    body bytea NOT NULL
);


--
-- Name: evidence; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.evidence (
    host bigint NOT NULL,
    body bytea NOT NULL
);


--
-- Name: fence; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.fence (
    epoch bigint NOT NULL
);


--
-- Name: grid; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.grid (
    singleton bigint DEFAULT 1 NOT NULL,
    key bytea NOT NULL,
    bucket text,
    is_paused bigint DEFAULT 0 NOT NULL,
    CONSTRAINT grid_singleton_check CHECK ((singleton = 1))
);


--
-- Name: helped; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.helped (
    volunteer bigint NOT NULL,
    job bigint NOT NULL,
    credit bigint NOT NULL,
    results bigint NOT NULL
);


--
-- Name: host; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.host (
    id bigint NOT NULL,
    key bytea NOT NULL,
    next_deadline_at bigint,
    volunteer bigint NOT NULL,
    compared bigint NOT NULL,
    seen_at bigint NOT NULL,
    body bytea NOT NULL,
    block bytea,
    forgotten bigint NOT NULL
);


--
-- Name: invite; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.invite (
    token bytea NOT NULL,
    body bytea NOT NULL,
    volunteer text
);


--
-- Name: job; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.job (
    id bigint NOT NULL,
    manifest bytea NOT NULL,
    submitter bytea NOT NULL,
    state bigint NOT NULL,
    body bytea NOT NULL,
    stored_bytes bigint NOT NULL
);


--
-- Name: leader; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leader (
    epoch bigint NOT NULL,
    address text NOT NULL,
    expires_at timestamp with time zone NOT NULL
);


--
-- Name: ledger; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.ledger (
    seq bigint NOT NULL,
    unit bigint NOT NULL,
    number bigint NOT NULL,
    host bigint NOT NULL,
    volunteer bigint NOT NULL,
    kind bigint NOT NULL,
    amount bigint NOT NULL,
    at bigint NOT NULL,
    chain bytea NOT NULL
);


--
-- Name: links; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.links (
    job bigint NOT NULL,
    body bytea NOT NULL
);


--
-- Name: manyhands_format; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.manyhands_format (
    step bigint
);


--
-- Name: object; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.object (
    name text NOT NULL COLLATE pg_catalog."C",
    digest bytea NOT NULL,
    bytes bigint NOT NULL,
    state bigint NOT NULL,
    unused_since bigint
);


--
-- Name: paper; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.paper (
    job bigint NOT NULL,
    title text NOT NULL,
    address text NOT NULL,
    at bigint NOT NULL
);


--
-- Name: part; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.part (
    job bigint NOT NULL,
    host bigint NOT NULL,
    believed bigint NOT NULL,
    sampled bigint NOT NULL,
    audited bigint NOT NULL
);


--
-- Name: profile; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.profile (
    volunteer bigint NOT NULL,
    name text NOT NULL,
    team text NOT NULL
);


--
-- Name: published; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.published (
    job bigint NOT NULL
);


--
-- Name: secret; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.secret (
    manifest bytea NOT NULL,
    sealed bytea NOT NULL,
    kept_at bigint NOT NULL
);


--
-- Name: session; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.session (
    digest bytea NOT NULL,
    key bytea NOT NULL,
    kind bigint NOT NULL,
    serial bigint NOT NULL,
    until bigint NOT NULL
);


--
-- Name: summed; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.summed (
    rows bigint NOT NULL
);


--
-- Name: unit; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.unit (
    id bigint NOT NULL,
    state bigint NOT NULL,
    ready_at bigint,
    turn_host bigint,
    draw_at bigint,
    body bytea NOT NULL
);


--
-- Name: update_queue; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.update_queue (
    id bigint NOT NULL,
    body bytea NOT NULL
);


--
-- Name: volunteer; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.volunteer (
    id bigint NOT NULL,
    name text,
    joined_at bigint NOT NULL
);


--
-- Name: vouched; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.vouched (
    host bigint NOT NULL,
    unit bigint NOT NULL
);


--
-- Name: voucher; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.voucher (
    job bigint NOT NULL,
    host bigint NOT NULL,
    volunteer bigint NOT NULL,
    replicas bigint NOT NULL,
    credit bigint NOT NULL
)
WITH (fillfactor='70');


--
-- Name: work; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.work (
    period bigint NOT NULL,
    volunteer bigint NOT NULL,
    credit bigint NOT NULL,
    results bigint NOT NULL
);


--
-- Data for Name: account; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.account (key, body) FROM stdin;
\\x5afeff6852cbab640e43a9b3bdc8dcda63e6b47d3376bb4b657fb805dc783a03	\\x0a086f70657261746f7210f8f2c5bdab341801
\\xff9159ca6ffa512416ac30b852ad69a54a61fdf7863eab6251b9e8e6057c844d	\\x0a0837366976747374701095f3c5bdab341802200a3802
\.


--
-- Data for Name: act; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.act (number, at, by, what, scientist) FROM stdin;
1	1798378191240	\\x5afeff6852cbab640e43a9b3bdc8dcda63e6b47d3376bb4b657fb805dc783a03	made invite d3bd736f for a scientist, to be used once	\N
2	1798378191341	\\x5afeff6852cbab640e43a9b3bdc8dcda63e6b47d3376bb4b657fb805dc783a03	made invite ee1681e7 for a worker, to be used once	\N
3	1798378191408	\\x5afeff6852cbab640e43a9b3bdc8dcda63e6b47d3376bb4b657fb805dc783a03	made invite f22eb241 for a worker, to be used once	\N
4	1798378191807	\\x5afeff6852cbab640e43a9b3bdc8dcda63e6b47d3376bb4b657fb805dc783a03	made invite 867e696b for a worker, to be used once	\N
5	1798378191857	\\x5afeff6852cbab640e43a9b3bdc8dcda63e6b47d3376bb4b657fb805dc783a03	made invite 368c9eb0 for a worker, to be used once	\N
6	1798378191909	\\x5afeff6852cbab640e43a9b3bdc8dcda63e6b47d3376bb4b657fb805dc783a03	made invite 12f8cfbd for a worker, to be used once	\N
7	1798378193208	\\x5afeff6852cbab640e43a9b3bdc8dcda63e6b47d3376bb4b657fb805dc783a03	gave the role `operate`	\\xff9159ca6ffa512416ac30b852ad69a54a61fdf7863eab6251b9e8e6057c844d
8	1798378193210	\\x5afeff6852cbab640e43a9b3bdc8dcda63e6b47d3376bb4b657fb805dc783a03	gave a share of 2, at most 10 open jobs	\\xff9159ca6ffa512416ac30b852ad69a54a61fdf7863eab6251b9e8e6057c844d
\.


--
-- Data for Name: called; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.called (unit, host) FROM stdin;
\.


--
-- Data for Name: dispute; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.dispute (unit, due_at, body) FROM stdin;
\.


--
-- Data for Name: evidence; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.evidence (host, body) FROM stdin;
\.


--
-- Data for Name: fence; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.fence (epoch) FROM stdin;
0
\.


--
-- Data for Name: grid; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.grid (singleton, key, bucket, is_paused) FROM stdin;
1	\\x5afeff6852cbab640e43a9b3bdc8dcda63e6b47d3376bb4b657fb805dc783a03	s3://science/grid	0
\.


--
-- Data for Name: helped; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.helped (volunteer, job, credit, results) FROM stdin;
1	1	0	0
2	1	0	0
3	1	71	1
3	2	71	1
4	1	142	2
4	2	71	1
5	1	71	1
5	2	71	1
\.


--
-- Data for Name: host; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.host (id, key, next_deadline_at, volunteer, compared, seen_at, body, block, forgotten) FROM stdin;
1	\\x2b3bbee84aaae3e027a55438bcb76cfd795651cce02d8416e5891b9ffff8afac	\N	1	0	1798378191781	\\x080112076d616c6c6f72791a3008011080808080011a040203040522067838365f36342a056c696e7578320f6d616e7968616e647320302e322e30380120f8ffc5bdab342a040001000040a0f4c5bdab3448a5f7c5bdab3468808080802072020801	\N	0
2	\\x04dc3c2b9a440bdae0c415bfc057a383260e9cd8465433df808bcabb70f427f3	\N	2	0	1798378191789	\\x0802120574727564791a3008011080808080011a040203040522067838365f36342a056c696e7578320f6d616e7968616e647320302e322e30380120f8ffc5bdab342a040001000040d0f4c5bdab3448adf7c5bdab3468808080802072020801	\N	0
3	\\x531fbde44d65b48eb806d3e275f81404a82bd17f878744c787b258e208d89331	1798378206452	3	1	1798378196452	\\x080312036164611a3008021080808080011a040203040522067838365f36342a056c696e7578320f6d616e7968616e647320302e322e3038012a0402000000308e013a150804100120f4e9c6bdab3428a6c3dfe6ab3430ac343a120804100220f4e9c6bdab3428a6c3dfe6ab343a150804100320f4e9c6bdab3428a6c3dfe6ab3430c83340e2f7c5bdab3448e49bc6bdab3472021001	\N	0
4	\\x1b7a3b367f7ac09e2c4a24a7895061ac6d3bc64b03011e28616b38131317cb56	\N	4	2	1798378192953	\\x0804120567726163651a3008011080808080011a040203040522067838365f36342a056c696e7578320f6d616e7968616e647320302e322e3038012a040300000030d5014096f8c5bdab3448b980c6bdab3472021002	\N	0
5	\\x18c52c03b8f52a05fa894a5612dbe88d56430eafe69faadb32eebe654f8e6da9	\N	5	1	1798378193075	\\x08051204656d6d791a3008011080808080011a040203040522067838365f36342a056c696e7578320f6d616e7968616e647320302e322e3038012a0402000000308e0140d0f8c5bdab3448b381c6bdab3472021001	\N	0
\.


--
-- Data for Name: invite; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.invite (token, body, volunteer) FROM stdin;
\\x12f8cfbd88333682538fccde2f766b8a4702aeeabdec6d3ab9b9e68fd5e48fbd	\\x1204656d6d7920a280f8ddad34	emmy
\\x368c9eb05f4e595ff6b06de3fa5285ce7be966958e593645ade1fcede5dbafc9	\\x1205677261636520eefff7ddad34	grace
\\x867e696b2f975e4619392de17182be98a2a9dbe9b117f4cb553710d175d8a327	\\x120361646120bcfff7ddad34	ada
\\xd3bd736f22193b6e0528ecb1faa54a17f7aa527e0c141a811531134ce67e5502	\\x08012083fbf7ddad34	\N
\\xe4a6284ee2ecb241fccc78aceceb9c889114a0faa6e2ec53aea42e1755bf460d	\\x080120ffffffffffffffffff01	\N
\\xee1681e7ac05a4b02a9e71b8642876a3f4d7e2be70b50de36a5721df0660bc66	\\x12076d616c6c6f727920eafbf7ddad34	mallory
\\xf22eb2417ae7da3e032422771a1cb355cf45ea74defff7fd48e04772ac1b2b26	\\x1205747275647920adfcf7ddad34	trudy
\.


--
-- Data for Name: job; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.job (id, manifest, submitter, state, body, stored_bytes) FROM stdin;
1	\\xd28f17570f42fc9adbc484f8d6f49e3134834d521593f3e881249f0023013537	\\xff9159ca6ffa512416ac30b852ad69a54a61fdf7863eab6251b9e8e6057c844d	3	\\x0a40106f95dc27e673638b7ca886c6eae9eda83f27a190fea04bbaf80d55b1094de1bc5fa5051407afd84f9890d46d743601dc84e06d9b33eb9be767570b9fee0a0e120866696e6973686564180220012880804030023a2d08021008188088b2a00220c0cf242880b8992930808080203880800440014a0d0880c2d72f10a08d0618a09c0142060000000200004a05080400020050f0f4c5bdab3458ba80c6bdab3468c1e1ccb4acc5a8e7a401700292010102e00101	808
2	\\xd14dae6d7a670ce077b7d062893ffd6fd1fccaa199dc066b58e60e26dbcf378b	\\xff9159ca6ffa512416ac30b852ad69a54a61fdf7863eab6251b9e8e6057c844d	3	\\x0a40d6bd0f7f160dc5210f8b535a789215a63a7ce6c0a6c0fdb060ac1951c4979246eb89373f3472c6183a8b2f11e648930599806af051d37761212f6b2ab655b40412066361756768741801200128808080800130023a1c08031009188088b2a00220c0cf242880b8992930808080203880800442060000000100004a0505030200005086f7c5bdab3458f8ffc5bdab34e00101	842
3	\\x44709986546039037090437cdc2eca2c13c47e42379951b3dd35e8810d4fb618	\\xff9159ca6ffa512416ac30b852ad69a54a61fdf7863eab6251b9e8e6057c844d	2	\\x0a408965c8d4cdfd7c8f30499eedac189a73114e559a6cf5a6509834a33e792d236e4c793f85d75551e442a48490f7cf457eca81aa2fe30c446fa1ff5b3750c40304120963616e63656c6c65641801200128808080800130023a1c08021008188088b2a00220c0cf242880b8992930808080203880800442060000000000014a05020000000050ae81c6bdab3458ea81c6bdab34e00101	10701
4	\\xbd582faa59350bd93bddda59f0d674fb64d9a2bffb99353bbe40b4c601e11892	\\xff9159ca6ffa512416ac30b852ad69a54a61fdf7863eab6251b9e8e6057c844d	0	\\x0a405a4c583e1278a20eeb20276cbfade77050b8df176da249eef653861abaa0edd1edfadec51e7b377409ee53f8a8576ba641b61076aaff924ea1db1f331fcee80d12046f70656e1805200128808080800130033a18080210081880b8992920904e2880dddb013080804038800842060104000000004a05040000000050db83c6bdab3492010105	1778
\.


--
-- Data for Name: leader; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leader (epoch, address, expires_at) FROM stdin;
0		-infinity
\.


--
-- Data for Name: ledger; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.ledger (seq, unit, number, host, volunteer, kind, amount, at, chain) FROM stdin;
1	4294967296	0	1	1	0	71	1798378191691	\\xaa328e2eed32a05c08f76945b701c6967b5d24d285a4d1e8cf1955f765500eda
2	4294967296	1	2	2	0	71	1798378191691	\\x766918370b5a74f48fd7f55e7cef54316019f65dd9bf9063bc3f66a7dd3c8f2b
3	4294967297	0	1	1	0	71	1798378191713	\\x730228f6ce7a5135290cb884d8cf81d214648a13fbce9412c8057e9b0a01387b
4	4294967297	1	2	2	0	71	1798378191713	\\xdcf17b1ded532ef631e08c040e94217b757eccee370652beaea4a847540e4cb6
5	8589934592	2	4	4	0	71	1798378192888	\\xbdb4845df0890f3c85b096b7c3f14ebba9608304a197270b0dcc0300dedea8c0
6	8589934592	3	5	5	0	71	1798378192888	\\x08c8d99ce1d7f8245446ec9f48d2318330e6bbfc89ef5360f1071bf35f524672
7	8589934592	4	3	3	0	71	1798378192888	\\xc2b234b48975bfb1103193ed07847d4b4f83a6de43d1cbdda6fffc3d9e317fc3
8	4294967296	0	1	1	1	71	1798378192890	\\xa715e506016f8ed93bffad6d05ad9389c9a92bc55815dc4a93a5d0c2a170e1e7
9	4294967296	1	2	2	1	71	1798378192890	\\x17997c559b6d4c483caaab0fef7a47c79c2aed01a4e9de0a27dcbb61db12bfd8
10	4294967297	0	1	1	1	71	1798378192890	\\x5761e279d9e3c2f09ddc7faf35bdca15ff655eb6f16cf785acaaddbcea20fa40
11	4294967297	1	2	2	1	71	1798378192890	\\x9e9ff9efd9da3e314f839f40a1ee2df6dcecf5f68fd32886fd3c43a8bcbabb68
12	4294967296	2	5	5	0	71	1798378192933	\\xe02d01a66f7186eef13421a59f4bc5ab3aba9746484a8a63539a1bea94c5b77a
13	4294967296	3	4	4	0	71	1798378192933	\\xb21382c490e59059d9d2b12053cb26de03b3478b79e9713aadae24b6dccc1e1e
14	4294967297	2	3	3	0	71	1798378192953	\\x01e4dc0b9895b80d26c7a3d179236d001c6ef493e194cd8766b58a9a6ce6107d
15	4294967297	3	4	4	0	71	1798378192953	\\x75a60500a58340162ff67110768a3d8e5fc705be15ed979d716c2b8f0540252f
\.


--
-- Data for Name: links; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.links (job, body) FROM stdin;
\.


--
-- Data for Name: manyhands_format; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.manyhands_format (step) FROM stdin;
1
\.


--
-- Data for Name: object; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.object (name, digest, bytes, state, unused_since) FROM stdin;
blobs/44709986546039037090437cdc2eca2c13c47e42379951b3dd35e8810d4fb618.31a0237bce9a69c02e1fa64b2b880ae7	\\x44709986546039037090437cdc2eca2c13c47e42379951b3dd35e8810d4fb618	148	1	\N
blobs/913a5ef39b93bbe2a7c1de6eb008b90ccbf57cab54e7296a78a08aa78978ef85.6883902500692228df39383eb3480a61	\\x913a5ef39b93bbe2a7c1de6eb008b90ccbf57cab54e7296a78a08aa78978ef85	821	1	\N
blobs/e6fb780a585d4b37d4dc65be80b9e48bed75a1137c0dbb85216b5371e245aa33.e3da05de111c3aebb4ab2974f707e52b	\\xe6fb780a585d4b37d4dc65be80b9e48bed75a1137c0dbb85216b5371e245aa33	815	1	\N
blobs/2167834e69e0dbf434743b34f7d2d36009a8e4bb49a56c6f5e4cfbc8820a4982.e92cef4f576fe495cc06948a156ae95f	\\x2167834e69e0dbf434743b34f7d2d36009a8e4bb49a56c6f5e4cfbc8820a4982	200	1	\N
blobs/9e3d3aedc4b25d090420cb604f9cf2feb472fb173139e5072ec29b592e295540.22145373c277a4844313ddf17a69bbb7	\\x9e3d3aedc4b25d090420cb604f9cf2feb472fb173139e5072ec29b592e295540	1346	1	\N
blobs/d28f17570f42fc9adbc484f8d6f49e3134834d521593f3e881249f0023013537.09501cc6904ca0b4257038c6d8905c39	\\xd28f17570f42fc9adbc484f8d6f49e3134834d521593f3e881249f0023013537	221	1	\N
blobs/25ef7ae90558e97dc331c84babe885ba754587992bf08c58c209865f82935a1f.4e17c4cc2a95f47c41ab41a72c3daf0a	\\x25ef7ae90558e97dc331c84babe885ba754587992bf08c58c209865f82935a1f	2	1	\N
blobs/bd582faa59350bd93bddda59f0d674fb64d9a2bffb99353bbe40b4c601e11892.55663aaf95277dbc4d9d3c7714b7ea99	\\xbd582faa59350bd93bddda59f0d674fb64d9a2bffb99353bbe40b4c601e11892	560	1	\N
blobs/5f9b5473c188df64c273d8adeac91c987771e4226b95f923e4ec4b24e9e81f9c.8c3144c67e39875fec4e10f1cd4b1e8c	\\x5f9b5473c188df64c273d8adeac91c987771e4226b95f923e4ec4b24e9e81f9c	450	1	\N
blobs/600bbf0d2198f86a3b3b0ad8f8869c24dfbbd20b53357e4f99162ab34df49be6.908d00ab4db2c9607d48ec2a4f318479	\\x600bbf0d2198f86a3b3b0ad8f8869c24dfbbd20b53357e4f99162ab34df49be6	9999	1	\N
blobs/994b745c629153291ed440587296ce654d1096e1384795f0f9f428e8ea02fb7e.d7c5317bc80d03cea4c00267c9797c68	\\x994b745c629153291ed440587296ce654d1096e1384795f0f9f428e8ea02fb7e	554	1	\N
blobs/d7fc57cc7b1664e9972fdee04e20a8437bc1a5aff0b4034c1e874ea96f640dd6.fcb31a1cd63f0478746ce5821f7cf5fa	\\xd7fc57cc7b1664e9972fdee04e20a8437bc1a5aff0b4034c1e874ea96f640dd6	1380	1	\N
blobs/aa4ff8726fbbf722f33f01398d79c2a508f70e3d39d9a9e95f7166a6d3733b23.4d9ca86728c8ff8e950e2dee3e79f445	\\xaa4ff8726fbbf722f33f01398d79c2a508f70e3d39d9a9e95f7166a6d3733b23	1	1	\N
blobs/f9a6d6a20c1cf38437c10f4184b44960f347d31d994138c13398fad9a1b9c0cb.dc227c43f8ff83a2dba34f04bee7b000	\\xf9a6d6a20c1cf38437c10f4184b44960f347d31d994138c13398fad9a1b9c0cb	3	1	\N
blobs/d14dae6d7a670ce077b7d062893ffd6fd1fccaa199dc066b58e60e26dbcf378b.ee597eae8a3342d3be77e615dbeda2cc	\\xd14dae6d7a670ce077b7d062893ffd6fd1fccaa199dc066b58e60e26dbcf378b	271	1	\N
blobs/6ea4d403dd7d46f7a4b9b9e5070926e03ddd169ae16eabc6814771b569584de3.b911161309d2b210d4746ce0a99bcd95	\\x6ea4d403dd7d46f7a4b9b9e5070926e03ddd169ae16eabc6814771b569584de3	1	1	\N
\.


--
-- Data for Name: paper; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.paper (job, title, address, at) FROM stdin;
\.


--
-- Data for Name: part; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.part (job, host, believed, sampled, audited) FROM stdin;
1	1	0	0	0
1	3	1	1	0
1	5	1	1	0
\.


--
-- Data for Name: profile; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.profile (volunteer, name, team) FROM stdin;
3	Ada Übung	Night Owls
\.


--
-- Data for Name: published; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.published (job) FROM stdin;
\.


--
-- Data for Name: secret; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.secret (manifest, sealed, kept_at) FROM stdin;
\\xbd582faa59350bd93bddda59f0d674fb64d9a2bffb99353bbe40b4c601e11892	\\xccf637c5b6106cfb69abd394a8fa9ce171791b0ca284131968b66fb16986e04c6556ed392a6a165d620e6692f798c10e42e90b53f95f8687237509e4	1798378203618
\.


--
-- Data for Name: session; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.session (digest, key, kind, serial, until) FROM stdin;
\.


--
-- Data for Name: summed; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.summed (rows) FROM stdin;
15
\.


--
-- Data for Name: unit; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.unit (id, state, ready_at, turn_host, draw_at, body) FROM stdin;
4294967296	2	\N	\N	\N	\\x080212e1010801100128e9f5c5bdab34428c010a2c0a067374646f7574122014f0cc945c968ee93d29369f685394a3490c82e83771baf7bd6e3a584714088618080a290a0373756d122014f0cc945c968ee93d29369f685394a3490c82e83771baf7bd6e3a58471408861808122032e0473ef69df1c12dbac06fa2945bc0f3eaf036375ae25f117b7936a80a753e1a0f080f100e1880800420a2bbb02128026800a201420a4040e400db65d13ece61f0b2461ff6934b4663045fd379701058a0f20107d5c94e419991a87e041961a95b228266ab35c642efaccedfda87984ce59fc408bc610e12e3010802100218012899f6c5bdab34428c010a2c0a067374646f7574122014f0cc945c968ee93d29369f685394a3490c82e83771baf7bd6e3a584714088618080a290a0373756d122014f0cc945c968ee93d29369f685394a3490c82e83771baf7bd6e3a58471408861808122032e0473ef69df1c12dbac06fa2945bc0f3eaf036375ae25f117b7936a80a753e1a0f080e100e1880800420a2bbb02128026800a201420a4083c3bf1f72bd6d44d7543ee22be926221ae3d3f770c5cc4814b8d70c9e1702ac73b23d2869c13c7f30466631b5f598c6d0576a6044a485b945ae0e1cbf60450912f90108051005180228feffc5bdab3442a2010a360a067374646f7574122014fab2c41b16a2e04c5373ee163cfb7581f72962750bebcfa5fc74b75995752f180822083026cc4cb426a1470a330a0373756d122014fab2c41b16a2e04c5373ee163cfb7581f72962750bebcfa5fc74b75995752f180822083026cc4cb426a1471220e0cce04c469c56a3eb837cf8cd41b58122a5ed4a34f1d8f42a0df40bda5d351a1a0f080e101b1880800420a2bbb021280220016801a201420a4008de6e3b4c0d2d39c78b4cc72111307957e4826186dd31cae4ac2a40069dc032e96560ca1a9a1efebe6fe50cf8099bde8c45fac1a6bd6457ceb02f0e2478c90e12e50108041004180328ffffc5bdab34428e010a2c0a067374646f7574122014fab2c41b16a2e04c5373ee163cfb7581f72962750bebcfa5fc74b75995752f18080a290a0373756d122014fab2c41b16a2e04c5373ee163cfb7581f72962750bebcfa5fc74b75995752f18081220e0cce04c469c56a3eb837cf8cd41b58122a5ed4a34f1d8f42a0df40bda5d351a1a0f080f10131880800420a2bbb021280220016801a201420a40ef7ad2af99c5f7d3388a1ab2ec8beb97ff94b00be992db006837c2ef93ec533b8cec7307a38de2a4dd7791b1172610eaf14fe4b4be07c3e4541b684ab015fd0530014003
4294967297	2	\N	\N	\N	\\x080212e10108011001289ef6c5bdab34428c010a2c0a067374646f757412205e16ebd36d38bf65efa29bbe66fd0654dcf5974c7afd5b30466dcbae6163601918080a290a0373756d12205e16ebd36d38bf65efa29bbe66fd0654dcf5974c7afd5b30466dcbae6163601918081220a4e23471ef8ec11656ba715a8c07a85d37b1b518918cc0d72c78025abdab623e1a0f080f10101880800420a2bbb02128026800a201420a40f1c96f5dd6a1928f8726f5b0c9aa96159e2be83365a16fd02bcf26db80c9ea42b5f97738d575b1a58d1b41fdc30b0f50d41abc131e31a80661df63c406ba300712e30108021002180128cdf6c5bdab34428c010a2c0a067374646f757412205e16ebd36d38bf65efa29bbe66fd0654dcf5974c7afd5b30466dcbae6163601918080a290a0373756d12205e16ebd36d38bf65efa29bbe66fd0654dcf5974c7afd5b30466dcbae6163601918081220a4e23471ef8ec11656ba715a8c07a85d37b1b518918cc0d72c78025abdab623e1a0f080e100f1880800420a2bbb02128026800a201420a4094fc7a2e0d055b400dbe699ae8d8b61a4a48feb25675533bfd6d9afb23aa966dc11e9ad866e735d80ece5a6dcbdf88a61b26ff659911d8c20c6a644a83833d0112f901080310031802288080c6bdab3442a2010a360a067374646f757412209d874601d707d57dff4f7f842c843767832dddee6f97951237b8ca5d63bd745418082208f2cecd02bad642a70a330a0373756d12209d874601d707d57dff4f7f842c843767832dddee6f97951237b8ca5d63bd745418082208f2cecd02bad642a712206d6c7ae99e2ebf6b8d6383710b15196a31ef424323180a1345a62abea1430a7c1a0f080f100f1880800420a2bbb021280220016801a201420a400e7fb9ec16b56eceed0cf1f9a7ec8f8276ef186e9447a0bd1691a6a25279aefda01ee0c4a17fa5f9c2f9f26c44d06c4e6707d2c3a39208b9d049387cd76c800f12e50108041004180328a480c6bdab34428e010a2c0a067374646f757412209d874601d707d57dff4f7f842c843767832dddee6f97951237b8ca5d63bd745418080a290a0373756d12209d874601d707d57dff4f7f842c843767832dddee6f97951237b8ca5d63bd7454180812206d6c7ae99e2ebf6b8d6383710b15196a31ef424323180a1345a62abea1430a7c1a0f080f100f1880800420a2bbb021280220016801a201420a40a331f8b6dd04c56459c11056adf7867120c41501dc8c92174355f35db7c62e96672b46ce9196ecab51b6e7fd6542ed961d2fec2edd4fd465bda964bd3fc7ca0f30014003
8589934592	2	\N	\N	\N	\\x080212b701080110012888f7c5bdab3442630a2c0a067374646f757412208edb692a68fd0038c8be999aab52acfb03385083c2f0c57cf15d1e9b2d1789f2180812205a87d2ce96cba15eccad609c069388f2cdf4036519a07d65cda06c7932ab931e1a0f080e10131880800420a2bbb021280220026800a201420a40057bc17fee4f0da44d1f60d3e27748e225aee674d00517afdf1294580c36d5c05639a10f990a9059daa92746d8a1348b3872a35337abbed686a6dd92e47c060c12b9010802100218012889f7c5bdab3442630a2c0a067374646f757412208edb692a68fd0038c8be999aab52acfb03385083c2f0c57cf15d1e9b2d1789f2180812205a87d2ce96cba15eccad609c069388f2cdf4036519a07d65cda06c7932ab931e1a0f080e10171880800420a2bbb021280220026800a201420a407287903a6b6f26b81e3ef887b3e77d1c7f4fdcfb39f184c097cadff2f0bc84c831c34dcffd1c34f5b9b505014418b3628e28f9808283147cf6e8f768fbf73d0912c30108041004180228def9c5bdab34426d0a360a067374646f757412209b0cb360cf28b4fb262885fe43cc032e6c54b69b4311911ba5098aee23273a5a1808220846a886d17ee6b87b12200e7e30bd0abcf5a02625cfac61ce643e65147d7517fa2a421cb1d6ed9a1e25dc1a0f080f100e1880800420a2bbb021280220016801a201420a4077f760d8e227b0389b26675bb416f8a813b1a97e8dffdb7bcf6d1db5b24ef9648f6652402f9e9597ae7f9ebc761bf3a2595ca0fd3393de3da1430396c5c6f90f12b9010805100518032898fac5bdab3442630a2c0a067374646f757412209b0cb360cf28b4fb262885fe43cc032e6c54b69b4311911ba5098aee23273a5a180812200e7e30bd0abcf5a02625cfac61ce643e65147d7517fa2a421cb1d6ed9a1e25dc1a0f080e10101880800420a2bbb021280220016801a201420a407fe34467633ed9b5e4e9d1fee44ebbe3347fc4398594c4ff1278d8d3ac906de64028cb52318e659584e9641b81e3a5f4c52fd03a16d63c44bc3b8c6b7769060f12b90108031003180428caffc5bdab3442630a2c0a067374646f757412209b0cb360cf28b4fb262885fe43cc032e6c54b69b4311911ba5098aee23273a5a180812200e7e30bd0abcf5a02625cfac61ce643e65147d7517fa2a421cb1d6ed9a1e25dc1a0f080f100f1880800420a2bbb021280220016801a201420a40e2365c774b15022b5280b04adb6548dfd6416552445f26646b7d18c352eb9195de8a77e016b075b82950863804479f249d8fa98060cda4aa9316ca00e8392c04
12884901888	4	\N	\N	\N	\\x120f0803100328af81c6bdab3458016800121108051005180128b381c6bdab3458016800
17179869184	0	1798378194342	\N	\N	\\x12bf010803100328a68bc6bdab34426b0a360a067374646f75741220a9b9e840edc5d31a3951aff8d32c1a825714a6882b706bdb92e03cb5dacb99e6180822087a74a31003bb7b5c1220f3b69ada7bc1ffbd55b65c5a23e99822378642d797087b37da750dc9aae7c3e51a0f080f10151880800420a2bbb02128026800a201420a4065d9ac3beec67a1d78a6ea219bc10a5f7687537210bf0680c44ddb0f2ac6566b5223c899ef55a7f1e94f152ad617d612bed8561d7c31fcf1bb8aeb1a5441ce0a
17179869185	0	1798378194342	\N	\N	\\x12590803100328a68bc6bdab343a4a0a20d7fc57cc7b1664e9972fdee04e20a8437bc1a5aff0b4034c1e874ea96f640dd610870118e40a22205a97ca64ccc293e3bb4d358b2e50e2dc410c6cf05b5726b8e7d402993ee1dc406800
17179869186	0	1798378194342	\N	\N	\\x120d0803100328a68bc6bdab346800
17179869187	0	1798378194342	\N	\N	\\x12590803100328a68bc6bdab343a4a0a209e3d3aedc4b25d090420cb604f9cf2feb472fb173139e5072ec29b592e29554010840118c20a22208656734a97a616dec86c04f748c42df18b11a180393ed14aa6de5bb9b02898b86800
\.


--
-- Data for Name: update_queue; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.update_queue (id, body) FROM stdin;
\.


--
-- Data for Name: volunteer; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.volunteer (id, name, joined_at) FROM stdin;
1	mallory	1798378191392
2	trudy	1798378191440
3	ada	1798378191842
4	grace	1798378191894
5	emmy	1798378191952
\.


--
-- Data for Name: vouched; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.vouched (host, unit) FROM stdin;
1	4294967296
1	4294967297
2	4294967296
2	4294967297
3	4294967297
3	8589934592
4	4294967296
4	4294967297
4	8589934592
5	4294967296
5	8589934592
\.


--
-- Data for Name: voucher; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.voucher (job, host, volunteer, replicas, credit) FROM stdin;
1	1	1	0	0
1	2	2	0	0
1	3	3	1	71
1	4	4	2	142
1	5	5	1	71
2	3	3	1	71
2	4	4	1	71
2	5	5	1	71
\.


--
-- Data for Name: work; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.work (period, volunteer, credit, results) FROM stdin;
-20788	0	497	7
-20788	1	0	0
-20788	2	0	0
-20788	3	142	2
-20788	4	213	3
-20788	5	142	2
0	0	497	7
0	1	0	0
0	2	0	0
0	3	142	2
0	4	213	3
0	5	142	2
20814	0	497	7
20814	1	0	0
20814	2	0	0
20814	3	142	2
20814	4	213	3
20814	5	142	2
\.


--
-- Name: account account_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.account
    ADD CONSTRAINT account_pkey PRIMARY KEY (key);


--
-- Name: act act_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.act
    ADD CONSTRAINT act_pkey PRIMARY KEY (number);


--
-- Name: called called_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.called
    ADD CONSTRAINT called_pkey PRIMARY KEY (unit, host);


--
-- Name: dispute dispute_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.dispute
    ADD CONSTRAINT dispute_pkey PRIMARY KEY (unit);


--
-- Name: evidence evidence_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.evidence
    ADD CONSTRAINT evidence_pkey PRIMARY KEY (host);


--
-- Name: grid grid_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.grid
    ADD CONSTRAINT grid_pkey PRIMARY KEY (singleton);


--
-- Name: helped helped_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.helped
    ADD CONSTRAINT helped_pkey PRIMARY KEY (volunteer, job);


--
-- Name: host host_key_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.host
    ADD CONSTRAINT host_key_key UNIQUE (key) DEFERRABLE INITIALLY DEFERRED;


--
-- Name: host host_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.host
    ADD CONSTRAINT host_pkey PRIMARY KEY (id);


--
-- Name: invite invite_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.invite
    ADD CONSTRAINT invite_pkey PRIMARY KEY (token);


--
-- Name: job job_manifest_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.job
    ADD CONSTRAINT job_manifest_key UNIQUE (manifest) DEFERRABLE INITIALLY DEFERRED;


--
-- Name: job job_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.job
    ADD CONSTRAINT job_pkey PRIMARY KEY (id);


--
-- Name: ledger ledger_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.ledger
    ADD CONSTRAINT ledger_pkey PRIMARY KEY (seq);


--
-- Name: links links_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.links
    ADD CONSTRAINT links_pkey PRIMARY KEY (job);


--
-- Name: object object_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.object
    ADD CONSTRAINT object_pkey PRIMARY KEY (name);


--
-- Name: paper paper_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.paper
    ADD CONSTRAINT paper_pkey PRIMARY KEY (job);


--
-- Name: part part_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.part
    ADD CONSTRAINT part_pkey PRIMARY KEY (job, host);


--
-- Name: profile profile_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.profile
    ADD CONSTRAINT profile_pkey PRIMARY KEY (volunteer);


--
-- Name: published published_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.published
    ADD CONSTRAINT published_pkey PRIMARY KEY (job);


--
-- Name: secret secret_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.secret
    ADD CONSTRAINT secret_pkey PRIMARY KEY (manifest);


--
-- Name: session session_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.session
    ADD CONSTRAINT session_pkey PRIMARY KEY (digest);


--
-- Name: unit unit_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.unit
    ADD CONSTRAINT unit_pkey PRIMARY KEY (id);


--
-- Name: update_queue update_queue_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.update_queue
    ADD CONSTRAINT update_queue_pkey PRIMARY KEY (id);


--
-- Name: volunteer volunteer_name_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.volunteer
    ADD CONSTRAINT volunteer_name_key UNIQUE (name) DEFERRABLE INITIALLY DEFERRED;


--
-- Name: volunteer volunteer_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.volunteer
    ADD CONSTRAINT volunteer_pkey PRIMARY KEY (id);


--
-- Name: vouched vouched_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.vouched
    ADD CONSTRAINT vouched_pkey PRIMARY KEY (host, unit);


--
-- Name: voucher voucher_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.voucher
    ADD CONSTRAINT voucher_pkey PRIMARY KEY (job, host);


--
-- Name: work work_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.work
    ADD CONSTRAINT work_pkey PRIMARY KEY (period, volunteer);


--
-- Name: called_host; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX called_host ON public.called USING btree (host, unit);


--
-- Name: dispute_due; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX dispute_due ON public.dispute USING btree (due_at, unit) WHERE (due_at IS NOT NULL);


--
-- Name: host_due; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX host_due ON public.host USING btree (next_deadline_at, id) WHERE (next_deadline_at IS NOT NULL);


--
-- Name: host_standing; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX host_standing ON public.host USING btree (compared) WHERE (compared > 0);


--
-- Name: host_volunteer; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX host_volunteer ON public.host USING btree (volunteer, id) WHERE (forgotten = 0);


--
-- Name: invite_volunteer; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX invite_volunteer ON public.invite USING btree (volunteer) WHERE (volunteer IS NOT NULL);


--
-- Name: job_by_state; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX job_by_state ON public.job USING btree (state, id);


--
-- Name: job_by_submitter; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX job_by_submitter ON public.job USING btree (submitter, id);


--
-- Name: object_live; Type: INDEX; Schema: public; Owner: -
--

CREATE UNIQUE INDEX object_live ON public.object USING btree (digest) WHERE (state = 1);


--
-- Name: profile_by_team; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX profile_by_team ON public.profile USING btree (lower(team));


--
-- Name: session_by_end; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX session_by_end ON public.session USING btree (until);


--
-- Name: session_by_key; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX session_by_key ON public.session USING btree (key, serial);


--
-- Name: unit_live; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX unit_live ON public.unit USING btree (id) WHERE ((state = ANY (ARRAY[(1)::bigint, (6)::bigint])) OR (ready_at IS NOT NULL) OR (turn_host IS NOT NULL) OR (draw_at IS NOT NULL));


--
-- PostgreSQL database dump complete
--


